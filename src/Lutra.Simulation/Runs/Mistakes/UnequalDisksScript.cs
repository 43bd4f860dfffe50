using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Mistakes;

/// <summary>
/// Gives some members a small disk, and overwrites two keys with more than it holds, while another program may fill a disk for a while.
/// With the default limits every member must keep up, and the newest history must stay.
/// </summary>
internal sealed class UnequalDisksScript(MistakeWorld world)
{
    public const string Title = "unequal-disks";

    private const int ValueBytes = 32 * 1024;
    private const long LargeDiskBytes = 64 << 20;

    // The revisions of the overwrites.
    private readonly List<long> written = [];
    private long smallestDiskBytes = LargeDiskBytes;

    private long CompactRevision => world.Members.Max(node => node.Loop?.Replica?.Keyspace.CompactRevision.Value ?? 0);

    public static void Run(MistakeWorld world) => new UnequalDisksScript(world).Run();

    private void Run()
    {
        var smallBytes = world.Random.NextInt64(4 << 20, 6 << 20);
        var smallCount = world.Random.Next(world.Members.Count) + 1;
        foreach (var (at, node) in world.Shuffled(world.Members).Index())
            Resize(node, at < smallCount ? smallBytes : LargeDiskBytes);
        world.Create();
        world.Forbid(FindViolation);

        Overwrite(smallBytes);
        if (world.Random.Chance(0.5))
            FillForAWhile(world.Random.OneOf(world.Members));
        Overwrite(smallBytes / 2);
        world.RequireHealthy();
        world.Until(() => world.Members.All(node => node.Loop!.Replica!.Maintenance.Space.HasRoom), "a member stays without room");
    }

    private void Resize(SimulatedNode node, long bytes)
    {
        world.Note(node, $"its disk has {bytes} bytes");
        (node.Disk.Faults.QuotaBytes, smallestDiskBytes) = (bytes, Math.Min(smallestDiskBytes, bytes));
    }

    private void FillForAWhile(SimulatedNode node)
    {
        var before = node.Disk.Faults.QuotaBytes!.Value;
        Resize(node, Math.Min(before, node.Disk.UsedBytes + (1 << 20)));
        world.RunUpTo(seconds: 5);
        Resize(node, before);
    }

    private void Overwrite(long bytes)
    {
        for (var end = written.Count + (bytes / ValueBytes); written.Count < end;)
        {
            var value = new byte[ValueBytes];
            world.Random.NextBytes(value);
            byte[] key = [.. "hot/"u8, (byte)('0' + (written.Count % 2))];
            Response? ended = null;
            world.Random.OneOf(world.Members).Requests.Write(new WriteCommand(new PutOperation(key, value)), null, each => ended = each);
            world.Until(() => ended is not null, "an overwrite is not answered");
            if (ended!.Result is { } put)
                written.Add(put.Revision.Value);
            else
                world.Run(seconds: 1);
        }
    }

    // The size of the history is estimated, so half of the minimum counts.
    private string? FindViolation()
    {
        var floor = CompactRevision;
        var keptBytes = (long)written.Count(revision => revision >= floor) * ValueBytes;
        return floor > 0 && keptBytes < smallestDiskBytes / 20
            ? $"I28 a lack of room leaves a tenth of the disk as history: only {keptBytes} bytes are left after revision {floor}"
            : null;
    }
}
