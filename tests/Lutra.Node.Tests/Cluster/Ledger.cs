using System.Text;
using Lutra.Keyspace.Views;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>
/// Writes a few keys repeatedly, one write at a time, each with a new value. It knows what each key may have: the last acknowledged value,
/// or a later one with an unknown outcome.
/// </summary>
internal sealed class Ledger(SimulatedCluster cluster)
{
    private const int Keys = 40;

    private readonly SortedDictionary<string, List<string?>> allowed = new(StringComparer.Ordinal);
    private int written;

    public int Acknowledged { get; private set; }

    public string? LastRefusal { get; private set; }

    /// <summary>True if it was acknowledged.</summary>
    public bool Write(SimulatedNode through, int valueBytes = 300)
    {
        var number = ++written;
        var (key, value) = ($"key {number % Keys}", $"{number} {Incompressible.Text(valueBytes)}"[..valueBytes]);
        if (!allowed.TryGetValue(key, out var values))
            allowed.Add(key, values = [null]);
        var response = cluster.Put(through, key, value);
        if (response is null or { IsUnknown: true })
            values.Add(value);
        if (response is not { IsDone: true })
        {
            LastRefusal = $"{through.Label}: {response?.Message ?? "it died"}";
            return false;
        }

        Acknowledged++;
        values.Clear();
        values.Add(value);
        return true;
    }

    /// <summary>Writes through any running node until one write is acknowledged.</summary>
    public void MustWrite()
    {
        for (var attempt = 0; attempt < 20; attempt++)
        {
            if (cluster.Leader is { } leader && Write(leader))
                return;
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        }

        Assert.Fail("Nothing can be written any more.");
    }

    /// <summary>Checks that all nodes run and have the same state, and that nothing acknowledged is lost.</summary>
    public void RequireHeld(string where, IEnumerable<SimulatedNode>? only = null)
    {
        SimulatedNode[] nodes = [.. only ?? cluster.Nodes];
        Assert.True(cluster.Converge(TimeSpan.FromSeconds(60)), $"{where}: no leader that all follow.\n{Told()}");
        UInt128? expected = null;
        foreach (var node in nodes)
            Assert.True(node.IsUp, $"{where}: node {node.Label} stopped: {node.Failure}\n{Told()}");
        foreach (var node in nodes)
        {
            using var view = node.Loop!.Replica!.Keyspace.Pin();
            var hash = view.HashOfState();
            Assert.True((expected ??= hash) == hash, $"{where}: node {node.Label} holds another state.\n{Told()}");
            foreach (var (key, values) in allowed)
                Assert.True(values.Contains(Read(view, key)), $"{where}: node {node.Label} holds of {key}: {Read(view, key)?.TrimEnd('x')}\n{Told()}");
        }
    }

    public string Told() => string.Join('\n', cluster.Nodes.SelectMany(node => node.LogLines.TakeLast(12)));

    private static string? Read(KeyspaceView view, string key)
    {
        var found = view.Range(new RangeOperation(KeyRange.Single(Bytes(key))));
        return found.KeyValues.IsEmpty ? null : Encoding.UTF8.GetString(found.KeyValues[0].Value.Span);
    }
}
