using Lutra.Server.Diffs;

namespace Lutra.Cli.Tests.Changes;

public sealed class SecretMaskTests
{
    [Fact]
    public void It_hides_the_secret_and_nothing_else() => Assert.All(MaskExamples.All, example =>
        Assert.Equal(MaskExamples.Masked(example.Marked), SecretMask.Hide(example.Key, MaskExamples.ValueOf(example.Marked))));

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
