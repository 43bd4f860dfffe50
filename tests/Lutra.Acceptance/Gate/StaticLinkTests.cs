namespace Lutra.Acceptance.Gate;

/// <summary>How <c>./pack</c> finds the libraries of a static program, with a fake compiler and a fake root for ARM64.</summary>
public sealed class StaticLinkTests : IDisposable
{
    private const string Libraries = "arm/usr/lib/aarch64-linux-gnu";

    private readonly FakeCheckout checkout = new("pack", "build/static-openssl", "build/system-packages");

    public StaticLinkTests()
    {
        foreach (var tool in (string[])["dotnet", "make", "cmake", "aarch64-linux-gnu-gcc"])
            checkout.Fake($"bin/{tool}");
        checkout.Write($"{Libraries}/libssl.a", "");
        checkout.Write($"{Libraries}/libz.a", "");
        checkout.Write("src/Lutra.Cli/obj/project.assets.json", "");
        OpenSslNeeds("-lz -lzstd -ldl -pthread");
    }

    public void Dispose() => checkout.Dispose();

    [Fact]
    public async Task A_missing_library_is_named_before_anything_is_compiled()
    {
        var (exitCode, output) = await checkout.RunAsync("LUTRA_ARM_ROOT=arm", "./pack", "--strict", "static");
        Assert.Equal(1, exitCode);
        Assert.Contains("linux-arm64 (needs libzstd-dev;", output, StringComparison.Ordinal);
        Assert.Equal(["dotnet msbuild src/Lutra.Cli -getProperty:Version"], checkout.Calls);
    }

    [Fact]
    public async Task A_failed_trial_shows_the_error_of_the_linker()
    {
        OpenSslNeeds("-ldl");
        checkout.Fake("bin/aarch64-linux-gnu-gcc", "echo 'undefined reference to ZSTD_compress' >&2; exit 1");
        var (_, output) = await checkout.RunAsync("LUTRA_ARM_ROOT=arm", "./pack", "--strict", "static");
        Assert.Matches(@"(?s)ZSTD_compress.*linux-arm64 \(needs the libraries", output);
    }

    [Fact]
    public async Task The_trial_and_the_program_are_linked_with_what_OpenSSL_needs()
    {
        checkout.Write($"{Libraries}/libzstd.a", "");
        await checkout.RunAsync("LUTRA_ARM_ROOT=arm", "./pack", "static");
        var calls = string.Join('\n', checkout.Calls);
        Assert.Matches("gcc -static .* -lcrypto -lz -lzstd", calls);
        Assert.Matches("dotnet publish .* -p:OpenSslDependencies=-lz -lzstd", calls);
    }

    [Theory]
    [InlineData("-ldl -pthread ", "")]
    [InlineData("-lz -lzstd -ldl -pthread", " zlib1g-dev libzstd-dev")]
    [InlineData("-l:libjitterentropy.a -ldl", " libjitterentropy3-dev")]
    public async Task The_notices_cover_what_OpenSSL_needs(string flags, string packages)
    {
        OpenSslNeeds(flags);
        Assert.Equal((0, $"libc6-dev libssl-dev{packages}"), await checkout.RunAsync("build/system-packages", "names", "static", "arm"));
    }

    private void OpenSslNeeds(string flags) => checkout.Write($"{Libraries}/pkgconfig/libcrypto.pc", $"Libs.private: {flags}\n");
}
