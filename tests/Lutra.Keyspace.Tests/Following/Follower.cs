using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Following;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Tests.Snapshots.Etcd;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Tests.Following;

/// <summary>A keyspace that follows another one, through the commands that a node would write.</summary>
internal sealed class Follower : IDisposable
{
    public Follower(TableOptions? tables = null)
    {
        Fixture = new KeyspaceFixture(tables ?? KeyspaceFixture.Small) { Compresses = true };
        Fixture.Do(new Commands.SetFeatureLevelCommand(KeyspaceLimits.FollowingFeatureLevel));
        Attach();
    }

    public KeyspaceFixture Fixture { get; }

    public FollowState State => Fixture.Store.Following!;

    public ulong Session => State.Session;

    public long Revision => Fixture.Store.Revision.Value;

    public void Attach() => Do(new AttachCommand("etcd:2379", FenceOwner: 7));

    public void Do(FollowCommand command) => Assert.Null(Fixture.Do(command).Refusal);

    public void Refuses(FollowCommand command) => Assert.Equal(LutraError.ChangeRefused, Fixture.Do(command).Refusal?.Error);

    public void Discard()
    {
        Do(new BeginCopyCommand(Session, State.SourceCluster, ""));
        Do(new DiscardCommand(Session, Revision, "The source was replaced."));
    }

    /// <summary>Returns why the source has diverged, or null.</summary>
    /// <param name="commandsMax">The copy is interrupted after this many commands.</param>
    /// <param name="changesMax">Commands are split after this many changes, so that a small copy has many places to be interrupted.</param>
    public string? Copy(KeyspaceFixture source, int commandsMax = int.MaxValue, int changesMax = FollowRules.ItemsMax) =>
        Copy(EtcdFixture.Save(source), commandsMax, changesMax);

    public string? Copy(byte[] bytes, int commandsMax = int.MaxValue, int changesMax = FollowRules.ItemsMax)
    {
        using var file = EtcdFixture.OnDisk(bytes);
        var snapshot = new SourceSnapshot(file, EtcdFixture.Check(bytes), _ => { });
        var complete = State.CompleteAt(Revision);
        using (var view = Fixture.Store.Pin())
        {
            if (snapshot.FindDivergence(view, complete) is { } divergence)
                return divergence;
        }

        Do(new BeginCopyCommand(Session, SourceCluster: 1, ""));
        Do(new LeasesCommand(Session, [.. snapshot.Leases().Select(lease => (lease.Lease, lease.TtlSeconds))]));
        foreach (var command in snapshot.CommandsFor(Fixture.Store, Session, complete, changesMax))
        {
            if (commandsMax-- == 0)
                return null;
            Do(command);
        }

        Do(snapshot.End(Session));
        return null;
    }

    /// <summary>Applies the source's later revisions as a watch delivers them.</summary>
    public void Stream(KeyspaceFixture source, int changesMax = FollowRules.ItemsMax)
    {
        using var view = source.Store.Pin();
        using var changes = view.ChangesFrom(new ChangePosition(Revision + 1));
        var (assembler, commands) = (new RevisionAssembler(), new ChangeCommands(Session, Revision, changesMax));
        for (; changes.Revision.Value > 0; changes.Next())
        {
            var version = changes.ReadVersion();
            Write(
                assembler.Add(new ForeignChange(changes.Key, version with { StoredValue = version.Value.Decode(), IsCompressed = false })));
        }

        Write(assembler.Complete());
        Do(new SourceCompactedCommand(Session, source.Store.CompactRevision.Value));

        void Write(ForeignRevision? revision)
        {
            if (revision is null)
                return;
            foreach (var command in commands.Add(revision))
                Do(command);
            Do(commands.Flush());
        }
    }

    public void Dispose() => Fixture.Dispose();
}
