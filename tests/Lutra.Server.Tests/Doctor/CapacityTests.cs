using System.Collections.Concurrent;
using Lutra.Keyspace.Model;

namespace Lutra.Server.Tests.Doctor;

public sealed class CapacityTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("lutra-capacity-");
    private readonly ConcurrentQueue<string> log = new();

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task History_is_kept_and_reported_until_a_retention_frees_it()
    {
        var options = new LutraNodeOptions { MemtableBytes = 64 * 1024, Tuning = new() { HistoryWarningBytes = 200_000 } };
        await using (var node = await StartAsync(options with { HistoryRetention = TimeSpan.Zero }))
        {
            for (var write = 0; write < 100; write++)
                await node.PutAsync("key", Incompressible.Text(10_000), TimeSpan.FromDays(1));
            Assert.Single(await node.LeasesAsync());
            await Poll.UntilAsync(async () => (await node.StatusAsync()).Warnings.Length > 0);
            await Poll.UntilAsync(() => log.Any(line => line.Contains("Set HistoryRetention", StringComparison.Ordinal)));
            Assert.Single(log, line => line.Contains("Set HistoryRetention", StringComparison.Ordinal));
            await DoctorFindsAsync(node, "Node 1: Old versions of keys");
            Assert.Equal(Revision.None, node.CompactRevision);
        }

        await using var restarted = await StartAsync(options with { HistoryRetention = TimeSpan.FromSeconds(1) });
        await Poll.UntilAsync(async () => (await restarted.ReportAsync(TimeSpan.FromMinutes(1))).State!.Tables.TableBytes < 200_000);
        Assert.Empty((await restarted.StatusAsync()).Warnings);
    }

    [Fact]
    public async Task The_doctor_warns_at_four_fifths_of_a_limit()
    {
        await using var node = await StartAsync(new LutraNodeOptions { WatchesMax = 5 });
        var watches = Enumerable.Range(0, 4).Select(_ => node.As(Caller.Inside).OpenWatchReader(new WatchOperation(KeyRange.All), () => { })).ToList();
        await Poll.UntilAsync(async () => (await node.StatusAsync()).Warnings.Length > 0);
        var findings = await DoctorFindsAsync(node, "4 watches, and the limit is 5");
        Assert.Contains("client connections, and the limit is 1", findings, StringComparison.Ordinal);
        watches[0].Dispose();
        await Poll.UntilAsync(async () => (await node.StatusAsync()).Warnings.IsEmpty);
    }

    [Theory]
    [InlineData(-1, 0)]
    [InlineData(60, 1000)]
    [InlineData(null, -1)]
    public void An_invalid_retention_is_refused(int? seconds, long revisions) => Assert.StartsWith(
        "HistoryRetention",
        Assert.Single(new LutraNodeOptions { HistoryRetention = seconds * TimeSpan.FromSeconds(1), HistoryRetentionRevisions = revisions }.Errors()),
        StringComparison.Ordinal);

    /// <summary>Returns the first report with the finding. A report lacks it if the node was slow to answer.</summary>
    private static async Task<string> DoctorFindsAsync(LutraNode node, string finding)
    {
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = "127.0.0.1:0", ConnectionsMax = 1 });
        using var http = new HttpClient();
        var doctor = new Uri($"http://127.0.0.1:{server.Address.Port}/doctor");
        return await Poll.ValueAsync(() => http.GetStringAsync(doctor), report => report.Contains(finding, StringComparison.Ordinal));
    }

    private async Task<LutraNode> StartAsync(LutraNodeOptions options)
    {
        var node = await LutraNode.StartAsync(options with { Directory = directory.FullName, SegmentSizeBytes = 4 << 20 }, line => log.Enqueue(line.Message));
        await node.WaitUntilReadyAsync();
        return node;
    }
}
