using Lutra.Keyspace.Commands;
using Lutra.Node.Model;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Maintenance.Quotas;
using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>
/// Reports to peers whether this node's disk and quota have space, and delays or refuses writes if this node or a majority has none.
/// Loop only.
/// </summary>
internal sealed class SpaceMonitor(
    RaftNode raft, DiskSpace room, Quota quota, PrefixQuotas prefixes, GarbageCollection garbage, HistorySize history,
    ReplicaContext context)
{
    // A full follower still has room in its log for these.
    private const int SmallBytesMax = 4 * 1024;
    private const int SmallWritesMax = 64;

    // For how long writes wait for a voter that has just run short and is cutting history.
    private const long HoldMillisMax = 3000;

    private const string RevertAdvice = " Do not compact, which discards the history that an undo or a revert needs.";

    private readonly PeerConnections peers = context.Peers;

    private readonly SortedDictionary<NodeId, bool> peersWithSpace = [];
    private readonly SortedDictionary<NodeId, bool> peersAtQuota = [];
    // The last values sent to each peer since its last hello.
    private readonly SortedDictionary<NodeId, (bool HasRoom, bool IsAtQuota)> announced = [];
    private bool before = true;
    private int fullPeers;

    // Reported once writes are refused, and not while they wait.
    private bool isOwnQuotaReached;

    // When space last sufficed or a compaction last made garbage, and the revision of that compaction.
    private long shortSinceMillis = context.Node.Clock.NowMillis;
    private long compactRevision;

    // Voters that have run short since writes last waited for any, and those for which they wait now. A burst of writes could otherwise
    // fill the log of a small member, which would then never receive the compaction that frees its space.
    private readonly SortedSet<NodeId> newlyShort = [];
    private readonly SortedSet<NodeId> awaited = [];
    private long awaitedUntilMillis;

    /// <summary>For how long writes wait for space. The rest of the request timeout is left for their commit.</summary>
    public long WaitMillisMax => context.Options.RequestTimeoutMillis * 2L / 3;

    /// <summary>The disk has space and the quota is not reached.</summary>
    public bool HasRoom => HasDiskRoom && !IsQuotaReached;

    /// <summary>The leader's quota decides for the cluster. This node's own counts while it leads, or does not know the leader's.</summary>
    public bool IsQuotaReached =>
        raft.Leader is { } leader && peersAtQuota.TryGetValue(leader, out var isAtQuota) ? isAtQuota : isOwnQuotaReached;

    // Followers hold the same data, so handing over leadership would not help against a quota.
    public bool HasDiskRoom => !room.IsShort;

    public long? DiskFreeBytes => room.FreeBytes;

    /// <summary>
    /// This node needs history to be cut. A leader can let writes wait until it has collected its garbage, which may be enough. A follower
    /// cannot, and its quota does not count.
    /// </summary>
    public bool LacksRoom => raft.Role == RoleName.Leader ? (room.IsShort || quota.IsReached) && !garbage.MayFreeSpace : room.IsShort;

    private bool IsMajorityFull => fullPeers > 0 && CountFullVoters() is > 0 and var full && full * 2 >= raft.Configuration.Voters.Count;

    private bool IsShortageRecent =>
        garbage.CompactRevision != compactRevision || context.Node.Clock.NowMillis - shortSinceMillis < WaitMillisMax;

    /// <summary>
    /// The reason to refuse a command, or null. What does not enlarge the store is taken as long as the log has room: it is how space comes
    /// back. A write that a majority cannot store would never be committed, so there only a few small ones may be on their way.
    /// </summary>
    public ForwardResult? RefusalOf(ReadOnlyMemory<byte> command)
    {
        if (prefixes.RefusalOf(command) is { } ofPrefix)
            return ofPrefix;
        if (AwaitsVoter(command))
            return new ForwardResult(LutraError.Unavailable, "A member is freeing space on its disk. Nothing was changed; try again.");
        var isMajorityFull = IsMajorityFull;
        if (room.HasRoomFor(command.Length) && !isMajorityFull)
        {
            var refusal = quota.RefusalOf(command);
            if (refusal is null)
                room.Take(command.Length);

            // At once, so that a client which was refused finds the alarm at any member.
            if (UpdateQuota())
                Announce();
            return refusal is null ? null : Refusal(command, AwaitsCollection(), refusal);
        }
        var isRevert = CommandCodec.IsRevert(command.Span);
        var isSmall = isRevert || command.Length <= SmallBytesMax;
        var mayPass = !isMajorityFull || (isSmall && raft.Last.Index.Value - raft.Commit.Value < SmallWritesMax);
        if (mayPass && room.HasLogRoomFor(command.Length) && !Growth.Needs(CommandCodec.Decode(command).Command))
        {
            CoveragePoints.TakenWithoutRoom.Hit();
            return null;
        }
        if (mayPass && isRevert && quota.RefusalOf(command) is null && room.TryTakeForRevert(command.Length))
            return null;
        if (!isMajorityFull)
            return Refusal(command, AwaitsCollection(), room.RefusalOf(command.Length));
        CoveragePoints.MajorityWithoutRoom.Hit();

        // The full members collect their own garbage.
        return Refusal(
            command, IsShortageRecent && (garbage.CompactRevision > 0 || history.MayBeCut),
            $"The disks of {CountFullVoters()} of {raft.Configuration.Voters.Count} members are full. Nothing was changed. "
                + $"Free disk space to resume writes; reads still work. {DiskFullException.OtherCauses}");
    }

    /// <summary>Whether a follower's log has space for entries of this size.</summary>
    public bool CanFollowWith(long bytes) => room.CanFollowWith(bytes);

    public void TablesOutOfSpace(bool isOut) => room.TablesOutOfSpace = isOut;

    /// <summary>The problem in words, or null.</summary>
    public string? Problem => !HasDiskRoom ? "the disk is full: writes are refused unless other nodes can commit them"
        : IsQuotaReached ? "the quota is reached: delete keys and compact to resume writes"
        : null;

    public void Receive(NodeId from, RoomFrame frame)
    {
        if (frame.HasRoom)
            StopAwaiting(from);
        else if (HasAnnouncedRoom(from) && raft.Configuration.IsVoter(from))
            newlyShort.Add(from);
        peersWithSpace[from] = frame.HasRoom;
        CountFull();
    }

    public void Receive(NodeId from, QuotaFrame frame) => peersAtQuota[from] = frame.IsReached;

    public void HelloReceived(NodeId peer) => announced.Remove(peer);

    public bool HasAnnouncedRoom(NodeId peer) => peersWithSpace.GetValueOrDefault(peer);

    public void Lost(NodeId peer)
    {
        StopAwaiting(peer);
        peersWithSpace.Remove(peer);
        peersAtQuota.Remove(peer);
        CountFull();
        announced.Remove(peer);
    }

    public void Tick()
    {
        Measure();
        var now = HasDiskRoom;
        CoveragePoints.RoomChanged.HitIf(now != before);
        before = now;
        Announce();
    }

    private ForwardResult Refusal(ReadOnlyMemory<byte> command, bool isCollecting, string reason) => isCollecting
        ? ForwardResult.Collecting
        : new ForwardResult(LutraError.NoSpace, reason + (CommandCodec.IsRevert(command.Span) ? RevertAdvice : history.Advice));

    /// <summary>Writes wait once for each shortage, from its first early compaction on. So a disk that stays full stalls no more.</summary>
    private bool AwaitsVoter(ReadOnlyMemory<byte> command)
    {
        var nowMillis = context.Node.Clock.NowMillis;
        if (awaited.Count > 0 && nowMillis >= awaitedUntilMillis)
            awaited.Clear();
        if (newlyShort.Count > 0 && CommandCodec.IsEarlyCompaction(command.Span))
        {
            awaited.UnionWith(newlyShort);
            newlyShort.Clear();
            awaitedUntilMillis = nowMillis + Math.Min(HoldMillisMax, WaitMillisMax);
        }

        return awaited.Count > 0 && !CommandCodec.IsRevert(command.Span) && Growth.Needs(CommandCodec.Decode(command).Command);
    }

    private void StopAwaiting(NodeId peer)
    {
        newlyShort.Remove(peer);
        awaited.Remove(peer);
    }

    private void Measure()
    {
        garbage.Poll();
        room.Check();
        quota.Tick();
        var isShort = room.IsShort || quota.IsReached;
        if (!(isShort || IsMajorityFull) || garbage.CompactRevision != compactRevision)
            (shortSinceMillis, compactRevision) = (context.Node.Clock.NowMillis, garbage.CompactRevision);
        if (isShort)
        {
            garbage.EndStalledReads(room.IsShort);
            garbage.Collect();
        }

        UpdateQuota();
    }

    private bool AwaitsCollection()
    {
        garbage.Collect();
        return (garbage.MayFreeSpace || history.CanMakeRoom) && IsShortageRecent;
    }

    /// <summary>True if the reported state has changed.</summary>
    private bool UpdateQuota()
    {
        var wasReached = isOwnQuotaReached;
        isOwnQuotaReached = quota.IsReached && (wasReached || !AwaitsCollection());
        return isOwnQuotaReached != wasReached;
    }

    private void Announce()
    {
        var now = (HasRoom: HasDiskRoom, IsAtQuota: isOwnQuotaReached);
        foreach (var member in raft.Configuration.Members)
        {
            if (member.Node is not { } peer || peer == raft.Id || (announced.TryGetValue(peer, out var was) && was == now))
                continue;
            if (peers.Send(peer, new RoomFrame(now.HasRoom)) && peers.Send(peer, new QuotaFrame(now.IsAtQuota)))
                announced[peer] = now;
        }
    }

    private int CountFullVoters()
    {
        var full = 0;
        foreach (var (peer, hasRoom) in peersWithSpace)
            full += !hasRoom && raft.Configuration.IsVoter(peer) ? 1 : 0;
        return full;
    }

    private void CountFull() => fullPeers = peersWithSpace.Values.Count(hasRoom => !hasRoom);
}
