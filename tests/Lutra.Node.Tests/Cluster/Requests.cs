using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;

namespace Lutra.Node.Tests.Cluster;

/// <summary>Puts and gets through a node of a simulated cluster. Each call runs the simulator until it ends.</summary>
internal static class Requests
{
    public static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    public static Response? Put(this SimulatedCluster cluster, SimulatedNode node, string key, string value, string? idempotencyKey = null)
    {
        Response? ended = null;
        node.Requests.Write(new WriteCommand(new PutOperation(Bytes(key), Bytes(value))), idempotencyKey, response => ended = response);
        cluster.Scheduler.RunUntil(() => ended is not null || !node.IsUp, Long);
        return ended;
    }

    public static void MustPut(this SimulatedCluster cluster, SimulatedNode node, string key, string value)
    {
        var ended = cluster.Put(node, key, value);
        Assert.True(ended is { IsDone: true }, ended?.Message ?? "no answer");
    }

    /// <summary>Starts ten puts a second without waiting for them. The list also receives the responses that arrive later.</summary>
    public static List<Response> KeepWriting(this SimulatedCluster cluster, SimulatedNode node, double seconds)
    {
        List<Response> responses = [];
        for (var started = 0; started < seconds * 10; started++)
        {
            node.Requests.Write(new WriteCommand(new PutOperation(Bytes("load"), Bytes("x"))), null, responses.Add);
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(100));
        }

        return responses;
    }

    public static void StallAllDisks(this SimulatedCluster cluster, bool stall)
    {
        foreach (var node in cluster.Nodes)
            node.Disk.Faults.StallSyncs = stall;
    }

    public static string? Get(this SimulatedCluster cluster, SimulatedNode node, string key)
    {
        var ended = cluster.Read(node, key);
        Assert.True(ended is { IsDone: true }, ended?.Message ?? "no answer");
        var found = Assert.IsType<RangeResult>(ended!.Result);
        return found.KeyValues.IsEmpty ? null : Encoding.UTF8.GetString(found.KeyValues[0].Value.Span);
    }

    public static Response? Read(this SimulatedCluster cluster, SimulatedNode node, string key)
    {
        Response? ended = null;
        node.Requests.Read(new RangeOperation(KeyRange.Single(Bytes(key))), response => ended = response);
        cluster.Scheduler.RunUntil(() => ended is not null || !node.IsUp, Long);
        return ended;
    }

    public static SimulatedCluster Started(ulong seed, int nodes, Func<LutraNodeOptions, LutraNodeOptions>? adjust = null)
    {
        var cluster = new SimulatedCluster(seed, nodes, adjust);
        cluster.StartAll();
        Assert.True(cluster.ElectLeader(Long), "No leader was elected.");
        return cluster;
    }

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static void OutrunLogOf(SimulatedNode away, SimulatedCluster cluster, Ledger ledger)
    {
        Assert.True(cluster.ElectLeader(Long));
        // The log is retained for a follower until it has been silent for an election timeout.
        cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(away.Options.ElectionTimeoutMillis));
        var last = cluster.Leader!.Loop!.Replica!.Raft.Last.Index;
        for (var write = 0; cluster.Leader?.Loop?.Replica?.Log.Start.Index is not { } start || start <= last; write++)
        {
            Assert.True(write < 1000, $"The log was not cut while {away.Label} was away.");
            ledger.MustWrite();
        }
    }

    public static int TransfersTo(SimulatedNode node) =>
        node.LogLines.Count(line => line.Text.Contains("Installed a snapshot", StringComparison.Ordinal));
}
