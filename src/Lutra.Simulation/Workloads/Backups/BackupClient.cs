using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Snapshots;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads.Backups;

/// <summary>Writes marks, sometimes takes a snapshot of an up-to-date node, and starts another cluster from it.</summary>
internal sealed class BackupClient(WorkloadContext context, Action<string> violated) : SequentialClient(context, "backups")
{
    // A larger snapshot would make the run slow.
    private const long DiskBytesMax = 8 * 1024 * 1024;

    private static readonly byte[] mark = "backup/mark"u8.ToArray();

    private long written;
    private long acknowledged;
    private int restored;

    /// <summary>Takes a last snapshot of one of <paramref name="nodes"/>.</summary>
    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => ThroughEach([nodes[0]], (node, then) => Take(node, then));

    protected override void SendNext(SimulatedNode node)
    {
        var number = ++written;
        Write(node, new WriteCommand(new PutOperation(mark, Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)))), response =>
        {
            acknowledged = response.Result?.Revision.Value ?? acknowledged;
            var other = AnyNode();
            if (other.Loop is null || Random.Next(12) > 0)
                ContinueAfter(TimeSpan.FromMilliseconds(Random.Next(100)));
            else
                Take(other, () => ContinueAfter(Random.LogUniform(TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(6))));
        });
    }

    // As production code does: first a linearizable read, then the local state.
    private void Take(SimulatedNode node, Action then)
    {
        var expected = acknowledged;
        Read(node, new RangeOperation(KeyRange.Single(mark)), response =>
        {
            if (response.IsDone && node.Disk.UsedBytes < DiskBytesMax && Snapshot(node, expected) is { } taken)
                Restore(taken, then);
            else
                then();
        });
    }

    private StateSummary? Snapshot(SimulatedNode node, long expected)
    {
        if (node.Loop?.Replica is not { } replica)
            return null;
        try
        {
            using var view = replica.Keyspace.Pin();
            var copy = StateSummary.Of(view);
            var found = view.Range(new RangeOperation(KeyRange.Single(mark))).KeyValues;
            // A mark with an unknown outcome may have been applied later, over the acknowledged one.
            if ((found.IsEmpty ? 0 : found[0].ModRevision.Value) < expected)
                violated($"P1: a snapshot of node {node.Label} lacks the mark of revision {expected}, which was acknowledged before (at {Now})");
            using var source = new SnapshotSource(view, replica.Cluster, nowMillis: 0);
            using var writer = new SnapshotWriter(source);
            var bytes = new List<byte>();
            while (writer.Next())
                bytes.AddRange(writer.Chunk.Span);
            return copy with { Snapshot = [.. bytes], TakenOf = $"node {node.Label} at {Now}" };
        }
        catch (IOException)
        {
            // A damaged disk: the node says so to readers.
            return null;
        }
    }

    /// <summary>Restores with a given jump, or twice by the clock, as an operator does whose first attempt failed.</summary>
    private void Restore(StateSummary taken, Action then)
    {
        if (Random.Next(2) == 0)
            Restore(taken, Random.Next(3) == 0 ? 0 : Random.NextInt64(1, 1_000_000), seenRevision: 0, _ => then());
        else
            Restore(taken, revisionJump: null, seenRevision: 0, seen => Restore(taken, revisionJump: null, seen, _ => then()));
    }

    private void Restore(StateSummary taken, long? revisionJump, long seenRevision, Action<long> then)
    {
        var other = new RestoredCluster(Context, ++restored, taken, revisionJump, seenRevision);
        other.Start(wrong =>
        {
            if (wrong is not null)
                violated($"P2: {wrong}: a cluster that began with the snapshot of {taken.TakenOf}");
            then(other.Revision);
        });
    }
}
