using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;

namespace Lutra.Node.Tests.Following;

public sealed class StandbyHistoryTests : IDisposable
{
    private const ulong SourceCluster = 7;

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-standby-history-").FullName;

    [Fact]
    public async Task A_linearizable_read_of_the_history_waits_for_what_the_source_has()
    {
        var source = new SourceAt(revision: 2);
        await using var node = await LutraNode.StartAsync(
            new LutraNodeOptions { Directory = folder, SegmentSizeBytes = 4 << 20, RequestTimeoutMillis = 120_000, Follower = source });
        await Poll.UntilAsync(() => node.Host.Standing is not null);
        await node.Host.Writes.WaitForFeatureLevelAsync(KeyspaceLimits.FollowingFeatureLevel, default);
        var session = (await ChangeAsync(new AttachCommand(source.Source, FenceOwner: 1))).Session;
        await ChangeAsync(new BeginCopyCommand(session, SourceCluster, ""));
        await ChangeAsync(new EndCopyCommand(session, Revision: 1, Floor: 0));

        var query = new HistoryQuery(KeyRange.All);
        var read = node.History.ReadPageAsync(query).AsTask();
        await Task.WhenAny(read, source.Asked.Task);
        Assert.Empty((await node.History.ReadPageAsync(query, new ReadOptions(Consistency.Local))).Items);

        var version = new KeyVersion(2, IsTombstone: false, 0, 2, 1, 0, "v"u8.ToArray());
        await ChangeAsync(new ChangesCommand(session, After: 1, Complete: 2, [new ForeignChange("k"u8.ToArray(), version)]));
        Assert.Single((await read).Items);

        ValueTask<FollowState> ChangeAsync(FollowCommand command) => node.Host.Following.ChangeAsync(command, Caller.Inside, default);
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private sealed class SourceAt(long revision) : IFollower
    {
        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Source => "source";

        public bool HasCredentials => false;

        public bool AlarmsDropAuth => false;

        public Task<SourcePosition> ReadPositionAsync()
        {
            Asked.TrySetResult();
            return Task.FromResult(new SourcePosition(SourceCluster, revision));
        }

        public void AddTo(FollowReport report)
        {
        }
    }
}
