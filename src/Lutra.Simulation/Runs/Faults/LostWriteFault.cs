using Lutra.Simulation.Machine.Disk;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// Reverts a sector to what it held before its last write, which the disk had confirmed, or empties it (pitfalls D05, D08). On as many
/// disks as the cluster tolerates. <see cref="LostSectorFault"/> handles the end of the log: a sector that may not be durable yet cannot be
/// missed.
/// </summary>
internal sealed class LostWriteFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30))
{
    public const string Title = "lost-write";

    public override void Strike()
    {
        var node = Context.AnyNode(Random);
        var sectors = Candidates(node.Disk).ToArray();
        if (sectors.Length == 0)
            return;
        var (path, sector) = sectors[Random.Next(sectors.Length)];
        if (!Context.Supervisor.MayDamage(node))
            return;
        var isEmpty = Random.Next(2) == 0;
        Context.Note(node, $"sector {sector} of {path} {(isEmpty ? "is empty" : "is as it was before its last write")}");
        if (isEmpty)
            node.Disk.Empty(path, sector);
        else
            node.Disk.RevertSector(path, sector);
    }

    private static IEnumerable<(string Path, int Sector)> Candidates(SimulatedDisk disk)
    {
        var files = disk.Image.Current.Files;
        var newest = files.Keys.LastOrDefault(path => LostSectorFault.IsSegment(path) && LostSectorFault.IsBegun(files[path]));
        return files.Where(file => file.Key != newest).SelectMany(file => file.Value.WrittenSectors.Select(sector => (file.Key, sector)));
    }
}
