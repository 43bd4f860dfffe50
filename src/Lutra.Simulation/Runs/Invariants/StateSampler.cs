using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Node.Replica.Loop;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs.Faults;

namespace Lutra.Simulation.Runs.Invariants;

/// <summary>
/// Reads a part of one node's keys once a second, and of each node right after a state transfer. It makes the
/// <see cref="DerivedStateCheck"/> with them (I25). It also remembers what it has read, and later reads the same revision again on any
/// node: flushes, merges, transfers and restarts must not change it (I26).
/// </summary>
internal sealed class StateSampler(SimulatedCluster cluster, InvariantChecker invariants)
{
    private const int PartKeys = 64;
    private const int ReadingsMax = 16;

    // A larger store is counted as a whole only at the end of the run.
    private const int TotalledKeysMax = 500;

    private static readonly TimeSpan interval = TimeSpan.FromSeconds(1);

    private readonly Random random = cluster.Scheduler.RandomFor("samples");
    private readonly List<Reading> readings = [];

    // For each node, the keyspace that it had at the last look, and the installations in its tables until then. Only for lookups.
    private readonly Dictionary<SimulatedNode, (KeyspaceStore Keyspace, int Installations)> seen = [];

    // The parts follow each other, and begin again after the last key.
    private ReadOnlyMemory<byte> nextKey = KeyRange.All.From;
    private TimeSpan dueAt;

    public void Check()
    {
        SimulatedNode? chosen = null;
        if (cluster.Scheduler.Now >= dueAt)
        {
            chosen = random.OneOf(cluster.Nodes);
            dueAt = cluster.Scheduler.Now + interval;
        }

        foreach (var node in cluster.Nodes)
        {
            // For a moment during an installation, the tables are ahead of the keyspace.
            if (node.Loop?.Replica is not { } replica || replica.Tables.IsInstalling || replica.Tables.Applied != replica.Keyspace.Applied)
                continue;
            if (HasInstalled(node, replica) || node == chosen)
                node.Disk.Faults.Inspect(() => Sample(node, replica.Keyspace));
        }
    }

    private bool HasInstalled(SimulatedNode node, RunningReplica replica)
    {
        var before = seen.GetValueOrDefault(node);
        seen[node] = (replica.Keyspace, replica.Tables.FinishedInstallationSteps);
        return before.Keyspace == replica.Keyspace && before != seen[node];
    }

    private void Sample(SimulatedNode node, KeyspaceStore keyspace)
    {
        using var view = keyspace.Pin();
        var part = NextPart(view);
        if (DifferenceIn(keyspace, view, part) is { } difference)
            invariants.Fail("I25 derived state agrees with the tables", $"node {node.Label} {difference}");
        ReadAgain(node, view);
        Remember(new Reading(part, view.Revision, HashOf(view, part, view.Revision), node.Label));
    }

    private KeyRange NextPart(KeyspaceView view)
    {
        var rest = KeyRange.All with { From = nextKey };
        var page = view.Range(new RangeOperation(rest, Limit: PartKeys, KeysOnly: true));
        nextKey = page.More ? page.KeyValues[^1].Key : KeyRange.All.From;
        return page.More ? rest with { End = nextKey } : rest;
    }

    private string? DifferenceIn(KeyspaceStore keyspace, KeyspaceView view, KeyRange part)
    {
        var keys = DerivedStateCheck.KeysOf(view, part);
        return DerivedStateCheck.OfMemory(keyspace, view)
            ?? DerivedStateCheck.OfCounts(view, part, keys, random)
            ?? DerivedStateCheck.OfLeases(view, part, keys, random)
            ?? (view.State.Keys <= TotalledKeysMax ? DerivedStateCheck.OfTotals(view) : null);
    }

    private void ReadAgain(SimulatedNode node, KeyspaceView view)
    {
        var readable = readings.FindAll(reading => view.CompactRevision <= reading.Revision && reading.Revision <= view.Revision);
        if (readable.Count == 0)
            return;
        var earlier = random.OneOf(readable);
        if (HashOf(view, earlier.Range, earlier.Revision) != earlier.Hash)
        {
            invariants.Fail(
                "I26 a revision never changes",
                $"node {node.Label} has other keys at revision {earlier.Revision} than node {earlier.Label} had earlier");
        }
    }

    private void Remember(Reading reading)
    {
        if (readings.Count == ReadingsMax)
            readings.RemoveAt(random.Next(ReadingsMax));
        readings.Add(reading);
    }

    private static ulong HashOf(KeyspaceView view, KeyRange range, Revision revision)
    {
        var hash = new Fingerprint();
        foreach (var found in view.Range(new RangeOperation(range, Revision: revision), responseBytesMax: long.MaxValue).KeyValues)
        {
            hash.Add(found.Key.Span);
            hash.Add($"{found.CreateRevision} {found.ModRevision} {found.Version} {found.Lease}");
            if (!found.Key.Span.StartsWith(WrongValueFault.Prefix))
                hash.Add(found.Value.Span);
        }

        return hash.Value;
    }

    private sealed record Reading(KeyRange Range, Revision Revision, ulong Hash, string Label);
}
