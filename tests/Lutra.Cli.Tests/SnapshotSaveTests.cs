using Lutra.Cli.Output;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

public sealed class SnapshotSaveTests : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("lutra-snapshot-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task A_snapshot_that_waits_too_long_for_others_names_them()
    {
        await using var served = await ServedNode.StartAsync(options => options with { MemoryLimitBytes = 256 * 1024 * 1024 });
        var file = Path.Combine(folder.FullName, "snapshot");
        using var other = served.Node.Clients.Open("127.0.0.1:1");
        var held = await other.ReserveSnapshotAsync(TestContext.Current.CancellationToken);

        var late = await CommandRun.OfAsync(["snapshot", "save", file, "--endpoints", served.Address, "--timeout", "1"]);
        Assert.Matches("(?s)timed out.*other snapshots.*--timeout", late.Errors);
        Assert.Equal((int)ExitCode.Unavailable, late.Exit);
        Assert.Empty(folder.GetFiles());

        held.Dispose();
        Assert.Equal(0, (await CommandRun.OfAsync(["snapshot", "save", file, "--endpoints", served.Address, "--timeout", "60"])).Exit);
    }
}
