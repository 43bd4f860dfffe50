using System.Reflection;
using System.Text.RegularExpressions;
using Lutra.Settings.Diffs;

namespace Lutra.Cli.Tests.Changes;

public sealed class SecretMaskTests
{
    [Fact]
    public void It_hides_the_secret_and_nothing_else() => Assert.All(MaskExamples.All, example =>
        Assert.Equal(MaskExamples.Masked(example.Marked), SecretMask.Hide(example.Key, MaskExamples.ValueOf(example.Marked))));

    [Fact]
    public void The_start_of_a_long_value_is_masked_as_in_the_whole()
    {
        var url = ("", $"amqp://ann:{new string('p', 256)}@host");
        foreach (var (key, marked) in MaskExamples.All.Append(url))
        {
            var value = $"{MaskExamples.ValueOf(marked)}\n{new string('.', 300)}";
            var whole = SecretMask.Hide(key, value);
            for (var length = 0; length < 100; length++)
                Assert.Equal(whole[..length], SecretMask.HideStart(key, value, length));
        }
    }

    // The patterns are only tried near the stems of names, which are listed apart from them.
    [Fact]
    public void Every_name_is_found_anywhere_in_a_line()
    {
        var words = Regex.Matches(SecretMask.NamePattern, "[a-z]{3,}").Select(word => word.Value).Concat(["password", "licence", ""]);
        var pattern = new Regex(SecretMask.ContentPattern, RegexOptions.IgnoreCase | RegexOptions.Multiline);
        string[] texts =
        [
            .. from first in words from joint in (string[])["", "/", "_"] from second in words
               select $"some words before {first}{joint}{second.ToUpperInvariant()}=hunter2",
        ];
        Assert.Contains("some words before encryption/KEY=hunter2", texts.Where(text => pattern.IsMatch(text)));
        Assert.DoesNotContain(texts, text => pattern.IsMatch(text) == SecretMask.Hide("", text).EndsWith('2'));
    }

    [Fact]
    public void Masking_the_start_does_not_read_the_rest()
    {
        var value = string.Concat(Enumerable.Repeat("password: x\n", 10_000));
        Assert.InRange(Allocations.Of(() => SecretMask.HideStart("", value, 40)), 0, value.Length);
    }

    [Fact]
    public void No_expression_is_left_to_the_interpreter() => Assert.All(
        typeof(SecretMask).GetMethods(BindingFlags.Static | BindingFlags.NonPublic).Where(method => method.ReturnType == typeof(Regex)),
        method => Assert.IsNotType<Regex>(method.Invoke(null, null)));

    [Theory]
    [InlineData("token-service/", "Port", "80")]
    [InlineData("token-service/", "Password", "**")]
    [InlineData("secrets-prod/", "Db", "**")]
    [InlineData("shop/token/", "Ci", "**")]
    [InlineData("shop/api/", "key", "**")]
    public void A_given_folder_counts_only_if_it_holds_secrets(string folder, string name, string shown) =>
        Assert.Equal(shown, SecretMask.Hide(SecretMask.NameWithin(folder, folder + name), "80"));

    [Fact]
    public void Secrets_that_are_nested_too_deeply_hide_the_rest() => Assert.EndsWith(
        "\n******", SecretMask.Hide("", $"{string.Concat(Enumerable.Repeat("token=", 20))}\nPORT=1"), StringComparison.Ordinal);

    [Theory]
    [InlineData("\"token\":1,")]
    [InlineData("token:[")]
    [InlineData("token:\n ")]
    [InlineData("token={")]
    [InlineData("token=<<A\n")]
    [InlineData("a=\"token=\",")]
    [InlineData("://a:")]
    [InlineData(" \n")]
    public void A_long_repetition_keeps_its_length(string piece)
    {
        var value = string.Concat(Enumerable.Repeat(piece, Tier.Pick(5000, 100_000, 400_000)));
        Assert.Equal(value.Length, SecretMask.Hide("", value).Length);
    }
}
