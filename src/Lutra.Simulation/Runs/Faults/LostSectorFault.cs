using System.Buffers.Binary;
using Lutra.Raft;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Runs.Invariants;
using Lutra.Storage.Log;
using Lutra.Storage.Log.Format;
using Lutra.Storage.Log.Slots;
using Lutra.Storage.Tables;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// Kills a process, lets everything it wrote reach the disk, and then empties the last sector of its log. An interrupted write leaves the
/// same, but here the log itself proves that the sector was durable. The node must refuse that log (pitfall D03), or it would forget what
/// others rely on.
/// </summary>
internal sealed class LostSectorFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(60))
{
    public const string Title = "lost-sector";

    public override void Strike()
    {
        var node = Context.AnyNode(Random);
        if (!node.IsUp || !Context.Supervisor.IsSound(node))
            return;
        node.Kill();
        node.Disk.WriteBack();
        var contained = TableStore.DurableIn(node.Disk.Mount(Context.Cluster.Scheduler.StartProcess(Title)));
        if (LastConfirmedSector(node.Disk, contained?.Index.Value ?? ulong.MaxValue) is { } sector && Context.Supervisor.MayDamage(node))
        {
            Context.Note(node, $"killed, and sector {sector.Number} of {sector.Path}, the end of its log, is lost");
            node.Disk.Empty(sector.Path, sector.Number);
            Context.Supervisor.ExpectRefusedLog(node);
        }
        else
        {
            Context.Note(node, "killed");
        }

        Context.Supervisor.StartLater(node);
    }

    /// <summary>The end of the log's last record; null if it may not be durable, or if nothing was written since the log began.</summary>
    /// <param name="contained">The tables have the entries up to here, so the node can do without them.</param>
    private static (string Path, int Number)? LastConfirmedSector(SimulatedDisk disk, ulong contained)
    {
        var files = disk.Image.Current.Files;
        Span<byte> start = stackalloc byte[LogStart.ValueBytes];
        Span<byte> confirmed = stackalloc byte[sizeof(ulong)];
        if (!files.TryGetValue(LogStart.Path, out var startFile) || !SlotReader.TryRead(startFile, start)
            || !files.TryGetValue(ConfirmedBatches.Path, out var confirmedFile) || !SlotReader.TryRead(confirmedFile, confirmed))
            return null;

        var newest = files.Keys.LastOrDefault(path => IsSegment(path) && IsBegun(files[path]));
        if (newest is null)
            return null;
        var (segment, batch, index, end) = ReadToItsEnd(files[newest]);
        if (segment < LogStart.Read(start).Segment || end == SegmentHeader.SizeBytes || batch != BinaryPrimitives.ReadUInt64LittleEndian(confirmed))
            return null;
        return index <= contained ? null : (newest, (int)((end - 1) / FileImage.SectorBytes));
    }

    internal static bool IsSegment(string path) => path.EndsWith(".log", StringComparison.Ordinal);

    internal static bool IsBegun(FileImage file)
    {
        Span<byte> first = stackalloc byte[sizeof(ulong)];
        return file.Read(first, 0) == first.Length && first.ContainsAnyExcept((byte)0);
    }

    private static (ulong Segment, ulong Batch, ulong Index, long End) ReadToItsEnd(FileImage file)
    {
        Span<byte> first = stackalloc byte[SegmentHeader.UsedBytes];
        file.Read(first, 0);
        var identity = new LogIdentity(
            new ClusterId(BinaryPrimitives.ReadUInt128LittleEndian(first[16..])), new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(first[32..])));
        var number = BinaryPrimitives.ReadUInt64LittleEndian(first[40..]);
        Span<byte> bytes = stackalloc byte[RecordHeader.SizeBytes];
        var (batch, index, end) = (0ul, 0ul, (long)SegmentHeader.SizeBytes);
        while (file.Read(bytes, end) == bytes.Length && RecordHeader.TryRead(bytes, identity.Seed(number), out var record))
        {
            (batch, index) = (record.Batch, record.Index);
            end += RecordHeader.RecordBytes(record.PayloadLength);
        }

        return (number, batch, index, end);
    }
}
