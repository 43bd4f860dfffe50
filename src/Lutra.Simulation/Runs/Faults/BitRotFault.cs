namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// Flips bits in a byte on disk, or returns another sector in its place (pitfalls D03, D05, D08), on as many disks as the cluster
/// tolerates. The node may go on or stop, but must not serve or vote on damaged data.
/// </summary>
internal sealed class BitRotFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30))
{
    public const string Title = "bit-rot";

    private const int SectorBytes = 512;

    public override void Strike()
    {
        var node = Context.AnyNode(Random);
        if (node.Disk.Paths is not { Count: > 0 } paths)
            return;
        var path = paths[Random.Next(paths.Count)];
        var bytes = node.Disk.ReadAll(path);
        if (bytes.Length == 0 || !Context.Supervisor.MayDamage(node))
            return;
        if (Random.Next(3) == 0 && bytes.Length >= 2 * SectorBytes)
            Misdirect(node, path, bytes);
        else
            Flip(node, path, bytes);
    }

    private void Flip(Cluster.SimulatedNode node, string path, byte[] bytes)
    {
        var offset = Random.Next(bytes.Length);
        // Most of a log is empty, so it picks a place that holds data.
        if (Random.Next(4) > 0 && bytes.AsSpan().LastIndexOfAnyExcept((byte)0) is var last and >= 0)
            offset = Random.Next(last + 1);
        Context.Note(node, $"byte {offset} of {path} changes");
        node.Disk.Corrupt(path, offset, (byte)(1 << Random.Next(8)));
        if (Random.Next(3) > 0)
            return;
        Context.Note(node, "its sector becomes unreadable");
        node.Disk.MarkBad(path, offset);
    }

    private void Misdirect(Cluster.SimulatedNode node, string path, byte[] bytes)
    {
        var sectors = bytes.Length / SectorBytes;
        var (from, to) = (Random.Next(sectors), Random.Next(sectors));
        var source = bytes.AsSpan(from * SectorBytes, SectorBytes);
        if (!source.ContainsAnyExcept((byte)0) || !bytes.AsSpan(to * SectorBytes, SectorBytes).ContainsAnyExcept((byte)0))
            return;
        Context.Note(node, $"sector {from} of {path} is also written to sector {to}");
        for (var at = 0; at < SectorBytes; at++)
            node.Disk.Corrupt(path, (to * SectorBytes) + at, (byte)(source[at] ^ bytes[(to * SectorBytes) + at]));
    }
}
