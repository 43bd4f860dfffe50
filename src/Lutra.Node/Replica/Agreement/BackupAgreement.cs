using System.Collections.Immutable;
using Lutra.Keyspace.Store;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Agreement;

/// <summary>
/// Exchanges the settings and the state of the continuous backup with the other members, and derives this node's <see cref="BackupRole"/>.
/// It needs no consensus, because two writers upload the same log. A cluster without a backup sends nothing. Loop only, unless noted.
/// </summary>
internal sealed class BackupAgreement : IDisposable
{
    private const long StalledAfterMillis = 10_000;

    // A frame can be lost or overtaken when a peer has two connections for a moment.
    private const long RepeatMillis = 5_000;

    // A pinned view keeps memtables and table files.
    private const long StartingStateMillisMax = 60_000;

    private readonly ReplicaContext context;
    private readonly RaftNode raft;
    private readonly BackupStateFile file;
    private readonly Dictionary<NodeId, BackupFrame> received = [];
    private readonly Dictionary<NodeId, BackupFrame> sent = [];
    private readonly Lock changing = new();
    private readonly ulong place;
    private volatile SavedBackupState known;
    private volatile BackupRole role = new();
    private volatile Findings findings = new(IsBroken: false, []);
    private volatile bool findsNothing;
    private long progressMillis;
    private long leaderlessMillis;
    private long nextRepeatMillis;

    /// <summary>Must be created before the first entry is applied.</summary>
    public BackupAgreement(ReplicaContext context, RaftNode raft, KeyspaceStore keyspace)
    {
        (this.context, this.raft) = (context, raft);
        progressMillis = leaderlessMillis = context.Node.Clock.NowMillis;
        file = new BackupStateFile(context.Node, context.Identity.Cluster);
        place = BackupFrame.Fingerprint(context.Node.Files.Location);
        known = (Settings is null ? null : file.Load()) ?? new SavedBackupState(place, null, AcknowledgedDamage.None);

        // A copy of a member of a larger cluster has no majority, and so writes nothing.
        if (!raft.Configuration.Voters.SequenceEqual([raft.Id]))
            known = known with { Place = place };

        // Without a state, an earlier release may have written the backup, with any settings.
        if (Settings is not null && (State is null ? raft.Last.Index.Value > 0 : !IsEstablished || IsMoved))
            Starting = new StartingState(keyspace.PinDetached());
    }

    /// <summary>Null if this node has no backup. Thread-safe, like the other properties.</summary>
    public BackupSettings? Settings => context.Node.Backup;

    public BackupRole Role => role;

    /// <inheritdoc cref="BackupFrame.State"/>
    public BackupState? State => known.State;

    public AcknowledgedDamage Acknowledged => known.Acknowledged;

    /// <summary>The only voter has started in another directory, so it may be a copy of a node that still runs.</summary>
    public bool IsMoved => known.Place != place;

    /// <summary>The cluster has had a restorable backup with this node's destination and key.</summary>
    public bool IsEstablished => State is { } state && state.Target == Settings?.Target;

    /// <summary>Null unless the node may have started with a new destination or key, or has moved.</summary>
    public StartingState? Starting { get; }

    /// <inheritdoc cref="BackupActivity.FindsNothing"/>
    public bool FindsNothing { get => findsNothing; set => findsNothing = value; }

    /// <summary>The destination has worked, or has not been needed. Thread-safe, like the next five methods.</summary>
    public void Progressed() => Volatile.Write(ref progressMillis, context.Node.Clock.NowMillis);

    /// <param name="damage">The id of each piece of damage that is not acknowledged.</param>
    public void Found(bool isBroken, IEnumerable<string> damage)
    {
        ImmutableArray<ulong> fingerprints = [.. damage.Take(BackupFrame.DamageMax).Select(BackupFrame.Fingerprint)];
        if (findings.IsBroken != isBroken || !findings.Damage.SequenceEqual(fingerprints))
            findings = new Findings(isBroken, fingerprints);
    }

    /// <summary>This node has begun a log in a timeline.</summary>
    public void Began(int branch)
    {
        lock (changing)
            known = known.Began(place, branch);
    }

    /// <summary>This node has found its timeline restorable from a point on.</summary>
    public void Restorable(int branch, long oldestIndex, long oldestMillis)
    {
        lock (changing)
        {
            if (!role.HasOtherTarget)
                known = known.Restorable(Settings!.Target, branch, oldestIndex, oldestMillis);
        }
    }

    /// <inheritdoc cref="AcknowledgedDamage.WithAlias"/>
    public void Alias(string id, string alias)
    {
        lock (changing)
            known = known with { Acknowledged = Acknowledged.WithAlias(id, alias) };
    }

    /// <summary>Blocks if there is something to save.</summary>
    public void Save() => file.SaveIfChanged(() => known);

    /// <summary>Acknowledges the damage that the members report now.</summary>
    /// <returns>How many pieces of it were new.</returns>
    public int Acknowledge()
    {
        ulong[] damage = [.. received.Values.SelectMany(frame => frame.Damage).Concat(findings.Damage).Except(Acknowledged.Fingerprints)];
        if (damage.Length == 0)
            return 0;
        lock (changing)
            known = known with { Acknowledged = Acknowledged.With(damage) };
        context.Node.Log(NodeEventLevel.Information, $"Acknowledged the known damage of the backup; findings: {damage.Length}.");
        Tick();
        return damage.Length;
    }

    public void Receive(NodeId from, BackupFrame frame)
    {
        received[from] = frame;
        lock (changing)
            known = known.Received(frame.State, frame.Acknowledged);
    }

    /// <summary>The peer may have restarted, or lost frames with a connection.</summary>
    public void HelloReceived(NodeId peer) => sent.Remove(peer);

    public void Lost(NodeId peer)
    {
        received.Remove(peer);
        sent.Remove(peer);
    }

    public void Tick()
    {
        if (Settings is null && received.Count == 0)
            return;
        var nowMillis = context.Node.Clock.NowMillis;
        if (raft.Leader is null)
            leaderlessMillis = nowMillis;
        if (nowMillis - leaderlessMillis > StartingStateMillisMax || (IsEstablished && !IsMoved))
            Starting?.Dispose();
        var own = new BackupFrame(Settings, Activity(nowMillis), findings.Damage, State, Acknowledged);
        if (Settings is not null)
            role = RoleOf(own);
        if (nowMillis >= nextRepeatMillis)
        {
            sent.Clear();
            nextRepeatMillis = nowMillis + RepeatMillis;
        }

        foreach (var member in raft.Configuration.Members)
        {
            if (member.Node is { } peer && sent.GetValueOrDefault(peer) != own && IsConnected(peer) && context.Peers.Send(peer, own))
                sent[peer] = own;
        }
    }

    public void Dispose() => Starting?.Dispose();

    private BackupActivity Activity(long nowMillis) =>
        (Settings is not null && nowMillis - Volatile.Read(ref progressMillis) > StalledAfterMillis ? BackupActivity.Stalled : 0)
        | (findsNothing ? BackupActivity.FindsNothing : 0)
        | (findings.IsBroken ? BackupActivity.Broken : 0)
        | (Starting is { IsPinned: true } ? BackupActivity.HasStartingState : 0)
        | (Starting is { BegunAtMillis: > 0 } ? BackupActivity.HasBegun : 0);

    private BackupRole RoleOf(BackupFrame own)
    {
        List<BackupMember> members = [new(raft.Id, raft.Leader == raft.Id, Settings!, own.Activity)];
        var (unknown, hasHeardAll) = (0, true);
        foreach (var voter in raft.Configuration.Voters.Where(voter => voter != raft.Id))
        {
            if (!received.TryGetValue(voter, out var frame))
                (unknown, hasHeardAll) = (unknown + 1, hasHeardAll && !IsConnected(voter));
            else if (frame.Settings is { } settings)
                members.Add(new BackupMember(voter, raft.Leader == voter, settings, frame.Activity));
        }

        // A leader that has said nothing yet may be writing.
        var mayWrite = raft.Leader is { } leader
            && (leader == raft.Id || (received.ContainsKey(leader) && raft.Configuration.IsVoter(raft.Id)));
        return BackupRole.Of(members, unknown, State?.Target, mayWrite ? raft.Term.Value : null, hasHeardAll);
    }

    private bool IsConnected(NodeId peer) => context.Peers.HelloOf(peer) is not null;

    private sealed record Findings(bool IsBroken, ImmutableArray<ulong> Damage);
}
