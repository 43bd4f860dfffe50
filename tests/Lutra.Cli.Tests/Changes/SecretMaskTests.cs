using Lutra.Server.Changes;

namespace Lutra.Cli.Tests.Changes;

public sealed class SecretMaskTests
{
    [Fact]
    public void It_hides_the_secret_and_nothing_else() => Assert.All(MaskExamples.All, example =>
        Assert.Equal(MaskExamples.Masked(example.Marked), SecretMask.Hide(example.Key, MaskExamples.ValueOf(example.Marked))));

    [Theory]
    [InlineData("\"token\":1,")]
    [InlineData("token:[")]
    [InlineData("token:\n ")]
    [InlineData("://a:")]
    [InlineData(" \n")]
    public void A_long_repetition_keeps_its_length(string piece)
    {
        var value = string.Concat(Enumerable.Repeat(piece, Tier.Pick(5000, 100_000, 400_000)));
        Assert.Equal(value.Length, SecretMask.Hide("", value).Length);
    }
}
