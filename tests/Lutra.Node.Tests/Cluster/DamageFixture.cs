using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>Stores values that can be found in the files, and damages them.</summary>
internal static class DamageFixture
{
    public const int Keys = 60;

    /// <summary>The log is cut soon, and the scrubber does not begin.</summary>
    public static LutraNodeOptions Small(LutraNodeOptions options) => options with
    {
        SegmentSizeBytes = 16 * 1024,
        MemtableBytes = 1024 * 1024,
        Tuning = options.Tuning with { ScrubPauseMillisMin = 3_600_000 },
    };

    /// <summary>That of key 0 becomes a blob.</summary>
    public static string ValueOf(int key)
    {
        var bytes = new byte[key == 0 ? 9000 : 750];
        new Random(key).NextBytes(bytes);
        return Convert.ToBase64String(bytes);
    }

    /// <summary>Writes one table in which each key is "old", and one with the values.</summary>
    public static void Fill(SimulatedCluster cluster)
    {
        foreach (var isOld in (bool[])[true, false])
        {
            for (var key = 0; key < Keys; key++)
                cluster.MustPut(cluster.Leader!, $"k{key:00}", isOld ? "old" : ValueOf(key));
            Flush(cluster);
        }
    }

    public static void Flush(SimulatedCluster cluster)
    {
        Assert.True(cluster.Converge(Long));
        foreach (var node in cluster.Nodes.Where(node => node.IsUp))
            node.Loop!.Replica!.Tables.RequestFlush();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
    }

    public static void Restart(SimulatedCluster cluster, SimulatedNode node)
    {
        node.Kill();
        node.Start();
        Assert.True(cluster.ElectLeader(Long) && cluster.Converge(Long) && node.IsUp, $"{node.Failure}");
    }

    public static (string Path, int Offset) Find(SimulatedNode node, string folder, string value) => node.Disk.Paths
        .Where(path => path.StartsWith(folder, StringComparison.Ordinal))
        .Select(path => (path, Offset: node.Disk.ReadAll(path).AsSpan().IndexOf(Bytes(value))))
        .Last(place => place.Offset >= 0);

    /// <returns>The path of the file.</returns>
    public static string Damage(SimulatedNode node, string folder, string value, bool isUnreadable)
    {
        var (path, offset) = Find(node, folder, value);
        if (isUnreadable)
            node.Disk.MarkBad(path, offset + (value.Length / 2));
        else
            node.Disk.Corrupt(path, offset + (value.Length / 2), 1);
        return path;
    }
}
