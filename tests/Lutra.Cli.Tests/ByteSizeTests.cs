using Lutra.Node.Model.Options;

namespace Lutra.Cli.Tests;

public sealed class ByteSizeTests
{
    [Theory]
    [InlineData("0", 0)]
    [InlineData("67108864", 67_108_864)]
    [InlineData("8.589934592e+09", 8_589_934_592)]
    [InlineData("1e+06", 1_000_000)]
    [InlineData("64K", 65_536)]
    [InlineData("64k", 65_536)]
    [InlineData("512MiB", 536_870_912)]
    [InlineData("512Mi", 536_870_912)]
    [InlineData("512MB", 536_870_912)]
    [InlineData("2g", 2_147_483_648)]
    [InlineData("8TiB", 8_796_093_022_208)]
    [InlineData("9223372036854775807", long.MaxValue)]
    public void A_number_with_or_without_a_unit_is_a_size(string text, long expected)
    {
        Assert.True(ByteSize.TryParse(text, out var bytes));
        Assert.Equal(expected, bytes);
    }

    [Theory]
    [InlineData("")]
    [InlineData("MiB")]
    [InlineData("-1")]
    [InlineData("1.5G")]
    [InlineData("1.000")]
    [InlineData("1.25e+01")]
    [InlineData("1e-40")]
    [InlineData("1e+19")]
    [InlineData("1e+99")]
    [InlineData("5 M")]
    [InlineData("5B")]
    [InlineData("5KBi")]
    [InlineData("5M\n")]
    [InlineData("٥")]
    [InlineData("8388608T")]
    [InlineData("9223372036854775808")]
    public void Anything_else_is_refused(string text) => Assert.False(ByteSize.TryParse(text, out _));
}
