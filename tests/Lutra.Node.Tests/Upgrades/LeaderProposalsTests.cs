using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
using Lutra.Node.Model;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Tests.Upgrades;

public sealed class LeaderProposalsTests
{
    private readonly KeyspaceStore keyspace = EmptyKeyspace.Open();
    private readonly RaftNode raft;
    private LeaderProposals proposals;
    private uint readByAll = KeyspaceLimits.FeatureLevel - 1;

    public LeaderProposalsTests()
    {
        var recovered = new Recovered(default, LogPosition.Zero, EmptyKeyspace.Alone, LogPosition.Zero, [], []);
        raft = new(new NodeId(1), new RaftOptions(), recovered, new Random(1));
        proposals = new(raft, keyspace, () => readByAll, origin: 7, new NodeClock(TimeProvider.System));
        raft.Campaign();
        raft.Tick();
    }

    [Fact]
    public void A_leader_raises_the_log_to_what_all_members_read_and_further_when_the_last_one_was_replaced()
    {
        Assert.Empty(Raised());
        Assert.Equal([readByAll], Raised());
        readByAll++;
        Assert.Equal([readByAll], Raised());
        readByAll++;
        Assert.Empty(Raised());
    }

    [Theory]
    [InlineData(2u, false)]
    [InlineData(3u, true)]
    public void A_leader_proposes_only_what_all_members_read(uint level, bool isProposed)
    {
        readByAll = level;
        Assert.Empty(Raised());
        Assert.Equal([level], Raised());
        Assert.Equal(isProposed, proposals.Propose(new AlarmCommand(new Alarm(1, AlarmKind.NoSpace), Raises: true)));
        Assert.Equal(isProposed, Committed().Count > 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_upgraded_cluster_has_the_default_limits_only_if_it_had_them_even_while_its_leader_replays_the_log(bool isMarked)
    {
        Committed().ForEach(entry => keyspace.Apply(entry, wantResult: false));
        raft.Propose(proposals.Encode(new SetFeatureLevelCommand(7), Caller.Nobody));
        raft.Propose(proposals.Encode(new WriteCommand(new PutOperation("k"u8.ToArray(), default)), Caller.Nobody));
        proposals = new(raft, keyspace, () => 8, origin: 8, new NodeClock(TimeProvider.System))
        {
            IsMarked = isMarked,
            LimitsNewCluster = true,
        };

        Assert.Equal([7u], Committed().Select(Replay).OfType<SetFeatureLevelCommand>().Select(set => set.Level));
        keyspace.Publish();
        Assert.Equal([8u], Raised());
        Assert.Equal(isMarked, keyspace.HasDefaultLimits);

        Command Replay(Entry entry)
        {
            proposals.Tick();
            keyspace.Apply(entry, wantResult: false);
            return CommandCodec.Decode(entry.Payload).Command;
        }
    }

    private uint[] Raised()
    {
        for (var tick = 0; tick < 5; tick++)
            proposals.Tick();
        var entries = Committed();
        foreach (var entry in entries)
            keyspace.Apply(entry, wantResult: false);
        keyspace.Publish();
        return [.. entries.Where(entry => entry.Kind == EntryKind.Command).Select(LevelIn)];
    }

    private List<Entry> Committed()
    {
        var applied = new List<Entry>();
        while (raft.TakeOutput() is { IsEmpty: false } output)
        {
            if (output.HardState is { } hardState)
                raft.HardStatePersisted(hardState);
            if (output.EntriesToPersist is [.., var last])
                raft.LogPersisted(last.Position);
            applied.AddRange(output.EntriesToApply);
        }

        return applied;
    }

    private static uint LevelIn(Entry entry) => Assert.IsType<SetFeatureLevelCommand>(CommandCodec.Decode(entry.Payload).Command).Level;
}
