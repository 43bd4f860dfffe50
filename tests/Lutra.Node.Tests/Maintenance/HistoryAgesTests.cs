using Lutra.Node.Peers.Messages;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Maintenance;
using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Node.Tests.Maintenance;

public sealed class HistoryAgesTests : IDisposable
{
    private const long HourMillis = 3_600_000;

    private readonly string directory = Directory.CreateTempSubdirectory("lutra-history-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public void A_week_is_retained_across_daily_restarts()
    {
        const int Day = 24 * 60;
        RevisionAge[] saved = [];
        for (var day = 0; day < 30; day++)
        {
            var timeline = new RevisionTimeline(TimeSpan.FromDays(7));
            timeline.Prepend(0, saved);
            for (var minute = 0; minute < Day; minute++)
            {
                var revision = (day * Day) + minute + 1;
                var weekAgo = Math.Max(0, revision - (7 * Day));
                Assert.InRange(timeline.Advance(minute * 60_000L, revision), weekAgo - 11, weekAgo);
            }
            saved = timeline.AgesAt(24 * HourMillis);
            Assert.InRange(saved.Length, 1, 1002);
        }
    }

    [Theory]
    [InlineData(20, false)]
    [InlineData(20, true)]
    [InlineData(600, false)]
    [InlineData(600, true)]
    public void Thirty_days_expire_although_no_process_lives_that_long(int lifeMinutes, bool startsEmpty)
    {
        const int Day = 24 * 60;
        var (revision, expired) = (0L, 0L);
        RevisionAge[] ages = [];
        while (revision < 33 * Day)
        {
            var timeline = new RevisionTimeline(TimeSpan.FromDays(30));
            if (startsEmpty)
                timeline.Advance(0, 1);
            timeline.Prepend(0, ages);
            for (var minute = 0; minute < lifeMinutes; minute++)
                expired = timeline.Advance(minute * 60_000L, ++revision);

            // With a size limit, recent samples are saved too.
            ages = [.. timeline.AgesAt(lifeMinutes * 60_000L), new(revision, 60_000)];
        }

        Assert.InRange(revision - expired, 30 * Day, (30 * Day) + 45);
    }

    [Fact]
    public async Task Ages_survive_a_restart_and_reach_a_member_with_an_empty_directory()
    {
        var first = OptionsOf("first");
        ClusterId cluster;
        await using (var node = await LutraNode.StartAsync(first with { Peers = [first.Address] }))
        {
            await node.CompactAsync((await node.PutAsync("key", "old")).Revision);
            await node.PutAsync("key", "new");
            await Poll.UntilAsync(async () => await AgesOfAsync(node) == (0, true));
            cluster = new ClusterId(node.Standing!.Cluster);
        }

        var file = new HistoryFile(new OsFiles(Path.Combine(directory, first.Label)), write => write(), Assert.Fail);
        var saved = file.Load(cluster)!;
        Assert.Equal(2, saved.Compaction.Revision);
        Assert.NotEmpty(saved.Revisions);
        file.Save(cluster, new(saved.Compaction with { AgeMillis = 3 * HourMillis }, [new(2, 25 * HourMillis), new(3, 23 * HourMillis)]));

        var second = OptionsOf("second");
        await using var restarted = await LutraNode.StartAsync(first with { Peers = [first.Address, second.Address] });
        await Poll.UntilAsync(async () => await AgesOfAsync(restarted) == (2, false));
        await using var joined = await LutraNode.StartAsync(second with { Peers = [first.Address, second.Address] });
        await Poll.UntilAsync(async () => joined.CompactRevision.Value == 2 && await AgesOfAsync(joined) == (2, false));
    }

    [Fact]
    public void The_file_has_these_bytes_and_is_ignored_if_corrupt_or_from_another_cluster()
    {
        var (files, cluster) = (new MemoryDirectory(), new ClusterId(7));
        var history = new HistoryFile(files, write => write(), _ => { });
        history.Save(cluster, new(new(2, 300), [new(5, 9)]));
        Assert.Equal([new(5, 9)], history.Load(cluster)!.Revisions);
        Assert.Null(history.Load(new ClusterId(8)));

        using var file = files.Open("history", writable: true);
        var bytes = new byte[file.Length];
        file.Read(bytes, 0);
        Assert.Equal("01" + "07000000000000000000000000000000" + "02AC02" + "01" + "0509" + "51504D17", Convert.ToHexString(bytes));
        for (var at = bytes.Length - 1; at >= 0; at--)
        {
            file.Write(bytes, 0);
            file.Write([(byte)(bytes[at] ^ 1)], at);
            Assert.Null(history.Load(cluster));
            file.SetLength(at);
            Assert.Null(history.Load(cluster));
        }
    }

    private static Task<(long?, bool?)> AgesOfAsync(LutraNode node) => node.Host.Ask(
        (loop, _) => (loop.Replica?.Maintenance.History.ExpiredRevision, loop.Replica?.Maintenance.History.WasCompactedRecently), CancellationToken.None);

    private LutraNodeOptions OptionsOf(string label) => new()
    {
        Label = label,
        Directory = directory,
        Address = $"127.0.0.1:{LoopbackPorts.Next()}",
        ListenForPeers = true,
        AutoMembership = true,
        PeerSecret = "0123456789abcdef0123456789abcdef",
        HistoryRetention = TimeSpan.FromDays(1),
        SegmentSizeBytes = 4 << 20,
        RequestTimeoutMillis = 120_000,
    };
}
