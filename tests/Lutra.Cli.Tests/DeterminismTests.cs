using System.Diagnostics;

namespace Lutra.Cli.Tests;

/// <summary>
/// The same seeds in two processes that differ in everything that must not matter: garbage collector, heap, threads, addresses (pitfall
/// X06).
/// </summary>
public sealed class DeterminismTests
{
    private static readonly int Seeds = Tier.Pick(2, full: 6);

    [Fact]
    [CheckTier]
    public async Task X06_two_processes_give_the_same_bytes_under_different_garbage_collectors()
    {
        var plain = Run("--jobs=1", []);
        var other = Run("--jobs=3", [("DOTNET_gcServer", "1"), ("DOTNET_GCgen0size", "0x80000"), ("DOTNET_gcConcurrent", "0"), ("DOTNET_TieredCompilation", "0")]);
        var lines = await plain;
        Assert.True(lines.Length > Seeds, string.Join(Environment.NewLine, lines));
        Assert.Equal(lines[..Seeds], (await other)[..Seeds]);
    }

    private static async Task<string[]> Run(string jobs, (string Name, string Value)[] settings)
    {
        var program = Path.Combine(AppContext.BaseDirectory, "lutra.dll");
        string[] arguments = [program, "sim", $"--seeds={Seeds}", "--seconds=8s", "--fingerprints", jobs];
        var start = new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (name, value) in settings)
            start.Environment[name] = value;
        var ran = await Process.RunAndCaptureTextAsync(start, TestContext.Current.CancellationToken);
        return ran.StandardOutput.Split('\n');
    }
}
