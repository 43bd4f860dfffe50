using Lutra.Keyspace.Views;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Comparison;

/// <summary>
/// Finds members whose data differs although their files are undamaged. The leader reads the history of all keys piece by piece, and asks
/// the others for the hash of each piece. It reads at the rate of the scrubber, and then pauses ten times as long. Loop only.
/// </summary>
/// <param name="onLoop">Runs an action on the loop.</param>
/// <param name="differs">Called when this node's data differs from that of the majority.</param>
internal sealed class DataComparison(
    NodeContext context, RaftNode raft, PeerConnections peers, HashStage hashing, RequestNumbers numbers, NodeTuning tuning, int tickMillis,
    Action<Action> onLoop, Action<DifferentData> differs)
{
    private const int PausePerRound = 10;
    private const long AnswersWithinMillis = 5_000;

    private readonly long bytesPerTick = Math.Max(1, (long)tuning.ScrubBytesPerSecond * tickMillis / 1000);
    private readonly SortedDictionary<NodeId, UInt128> hashes = [];
    private readonly SortedSet<NodeId> waitingFor = [];
    // Members that did not answer in time. They are not asked again in this round.
    private readonly SortedSet<NodeId> silent = [];
    private Term term;
    private HistoryPlace next = HistoryPlace.Start;
    private HistoryPiece? piece;
    // Identifies the piece that is being compared. An answer with another number is about other keys.
    private ulong number;
    private bool isHashing;
    // Halved while no majority agrees: several members may differ, each in another key.
    private long pieceBytes;
    // The end of the piece that was halved first.
    private HistoryPlace? undecidedEnd;
    private long readBytes;
    private bool isUndecided;
    private long beginsMillis;
    private long askedMillis;
    private long lastWallMillis;

    /// <summary>The labels of members whose data differs although no majority tells who is right.</summary>
    public IReadOnlyList<string> Undecided { get; private set; } = [];

    /// <summary>When this node last completed a round as the leader, by the wall clock; 0: not since the start. Thread-safe.</summary>
    public long LastWallMillis => Volatile.Read(ref lastWallMillis);

    public void Tick()
    {
        var nowMillis = context.Clock.NowMillis;
        if (raft.Role != RoleName.Leader || !raft.CommittedInTerm || raft.Term != term)
        {
            (term, piece, isHashing, Undecided, beginsMillis) = (raft.Term, null, false, [], nowMillis + tuning.ScrubPauseMillisMin);
            return;
        }

        if (isHashing || (piece is not null && waitingFor.Count > 0 && nowMillis - askedMillis <= AnswersWithinMillis))
            return;
        if (piece is not null)
            Decide(piece, nowMillis);
        if (nowMillis >= beginsMillis && raft.Configuration.Members.Length > 1)
            Hash();
    }

    /// <summary>False if the frame belongs to something else.</summary>
    public bool Receive(NodeId from, PeerFrame frame)
    {
        if (frame is not HashFrame answer)
            return false;
        if (piece is not null && answer.Number == number && waitingFor.Remove(from) && answer.Hash is { } hash)
            hashes[from] = hash;
        return true;
    }

    public void Lost(NodeId peer) => waitingFor.Remove(peer);

    private void Hash()
    {
        pieceBytes = pieceBytes == 0 ? bytesPerTick : pieceBytes;
        readBytes += pieceBytes;
        number = numbers.Next();
        var mine = number;
        isHashing = true;
        hashing.Begin(new HashJob(next, null, pieceBytes, hashed => onLoop(() =>
        {
            if (isHashing && mine == number)
                Ask(hashed);
        })));
    }

    private void Ask(HashedPiece? own)
    {
        (isHashing, askedMillis) = (false, context.Clock.NowMillis);
        hashes.Clear();
        waitingFor.Clear();
        if (own is not null)
        {
            hashes[raft.Id] = own.Hash;
            foreach (var member in raft.Configuration.Members)
            {
                if (member.Node is { } node && node != raft.Id && !silent.Contains(node) && peers.HelloOf(node) is not null
                    && peers.Send(node, new HashWantedFrame(number, own.Piece)))
                    waitingFor.Add(node);
            }
        }

        // There is nobody to compare with, so the rest need not be read.
        if (waitingFor.Count == 0)
            EndRound(askedMillis);
        else
            piece = own!.Piece;
    }

    private void Decide(HistoryPiece compared, long nowMillis)
    {
        piece = null;
        silent.UnionWith(waitingFor);
        var result = ComparisonResult.Of(raft.Configuration, hashes);
        if (result.IsDecided)
        {
            Notify(result.Different, compared);
            (next, pieceBytes, undecidedEnd) = (compared.End, Math.Min(bytesPerTick, pieceBytes * 2), null);
        }
        else
        {
            undecidedEnd ??= compared.End;
            if (pieceBytes > 1)
            {
                // Members that did not answer before may complete a majority.
                if (pieceBytes == bytesPerTick)
                    silent.Clear();
                pieceBytes /= 2;
                return;
            }

            ReportUndecided(result.Different);
            (next, pieceBytes, undecidedEnd) = (undecidedEnd.Value, bytesPerTick, null);
        }

        if (!next.Key.IsEmpty)
            return;
        Volatile.Write(ref lastWallMillis, context.Clock.WallMillis);
        if (!isUndecided)
            Undecided = [];
        EndRound(nowMillis);
    }

    private void EndRound(long nowMillis)
    {
        beginsMillis = nowMillis + Math.Max(tuning.ScrubPauseMillisMin, PausePerRound * tickMillis * (readBytes / bytesPerTick));
        (next, pieceBytes, readBytes, isUndecided) = (HistoryPlace.Start, bytesPerTick, 0, false);
        silent.Clear();
    }

    private void Notify(IReadOnlyList<NodeId> different, HistoryPiece compared)
    {
        foreach (var node in different)
        {
            CoveragePoints.DifferentDataFound.Hit();
            NodeId[] others = [.. different.Where(other => other != node)];
            if (node == raft.Id)
                differs(new DifferentData(compared.Applied, others));
            else if (peers.Send(node, new DataDiffersFrame(number, others)))
                context.Log(
                    NodeEventLevel.Warning,
                    $"The data of node {LabelOf(node)} differs from that of the majority and will be replaced with a copy from another "
                    + "member.");
        }
    }

    private void ReportUndecided(IReadOnlyList<NodeId> different)
    {
        isUndecided = true;
        string[] labels = [.. different.Select(LabelOf).Order(StringComparer.Ordinal)];
        if (Undecided.Count == 0)
            context.Log(
                NodeEventLevel.Error,
                $"The data of nodes {string.Join(", ", labels)} differs, and no majority agrees on one copy. Run 'lutra doctor'.");
        Undecided = labels;
    }

    private string LabelOf(NodeId node) => raft.Configuration.MemberOf(node)?.Label ?? node.ToString();
}
