using Lutra.Acceptance.Processes;
using Lutra.Client;
using static System.IO.SearchOption;

namespace Lutra.Acceptance.Durability;

/// <summary>
/// Everything that a command leaves on disk has been synced. This covers what the simulated disk does not see: the directories above a
/// node's own, backups in a directory, snapshot files, and the calls to the operating system themselves.
/// </summary>
public sealed class SyncTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    // A node does not need them after a power cut.
    private static readonly string[] Dispensable = ["/lock", "/log/committed", "/tables/manifest.copy", "/.gitignore"];

    private readonly ProcessFolder folder = new();
    private readonly int port = LoopbackPorts.Next();

    public SyncTests() => Tools.Require("strace");

    public void Dispose() => folder.Dispose();

    [Fact]
    public async Task D07_a_node_its_backup_a_snapshot_and_every_restore_leave_nothing_unsynced()
    {
        var (data, backup, snapshot) = (In("new/data"), In("backup"), In("store.snapshot"));
        var node = Serve($"--dir={data}", $"--backup-to={backup}", "--memtable-size=65536");
        var patient = new LutraClientOptions { Endpoints = [new Uri($"http://localhost:{port}")], Timeout = Patience };
        await using (var client = new LutraClient(patient))
        {
            for (var number = 0; number < 100; number++)
                await client.PutAsync($"key {number}", Incompressible.Text(2000));
        }

        await RunAsync("snapshot", "save", snapshot, $"--endpoints=localhost:{port}");
        await node.UntilAsync(() => Directory.Exists(backup) && Directory.EnumerateDirectories(backup, "bases", AllDirectories).Any());
        await StopAsync(node);

        await RunAsync("snapshot", "restore", snapshot, $"--dir={In("from/snapshot")}");
        await RunAsync("backup", "restore", backup, $"--dir={In("from/backup/newest")}");
    }

    [Theory]
    [InlineData("--log-dir={0}/fast/disk/log")]
    [InlineData("--auto-tls")]
    public async Task D07_the_directories_that_an_option_creates_before_the_node_starts_are_synced(string option)
    {
        var node = Serve($"--dir={In("new/data")}", option.Replace("{0}", folder.Path, StringComparison.Ordinal));
        await node.UntilOutputAsync("is the leader");
        await StopAsync(node);
    }

    private string In(string path) => Path.Combine(folder.Path, path);

    private LutraProcess Serve(params string[] options) => folder.Add(LutraProcess.Under(
        SyncTrace.Command(In("serve.trace")), ["serve", $"--addr=localhost:{port}", "--segment-size=4194304", .. options]));

    private Task StopAsync(LutraProcess node)
    {
        node.Terminate();
        return RequireSyncedAsync(node, In("serve.trace"));
    }

    private Task RunAsync(params string[] command) =>
        RequireSyncedAsync(folder.Add(LutraProcess.Under(SyncTrace.Command(In("command.trace")), command)), In("command.trace"));

    private async Task RequireSyncedAsync(LutraProcess process, string traceFile)
    {
        await process.ExitedAsync(Patience);
        Assert.True(process.ExitCode == 0, process.Output);
        var trace = new SyncTrace(traceFile, folder.Path);
        var risks = trace.Risks.Where(risk => !Dispensable.Any(name => risk.EndsWith(name, StringComparison.Ordinal))).ToArray();
        Assert.True(trace.NewNames > 0, $"The trace of {process.Command} shows no new file.");
        Assert.True(risks.Length == 0, $"{process.Command} did not sync:\n{string.Join('\n', risks)}");
    }
}
