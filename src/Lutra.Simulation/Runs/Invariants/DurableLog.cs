using System.Buffers.Binary;
using Lutra.Raft;
using Lutra.Simulation.Machine.Disk;
using Lutra.Storage.Log;
using Lutra.Storage.Log.Format;
using Lutra.Storage.Log.Slots;

namespace Lutra.Simulation.Runs.Invariants;

/// <summary>
/// What a node's log folder durably holds, read from the simulated disk after each sync: all that the node may promise (I10). It outlives
/// the loss of the disk, because promises made on it remain.
/// </summary>
internal sealed class DurableLog(string label, DurableEntries written)
{
    private readonly SortedDictionary<string, Cursor> segments = new(StringComparer.Ordinal);
    // The terms of the entries after the first position.
    private readonly List<Term> terms = [];

    /// <summary>The durable term and vote.</summary>
    public HardState HardState { get; private set; }

    /// <summary>The entries up to here were truncated.</summary>
    public LogIndex Start { get; private set; }

    /// <summary>The index of the last durable entry.</summary>
    public LogIndex Last => new(Start.Value + (ulong)terms.Count);

    /// <summary>An entry on it contradicts what some disk held at the same position (I3); null if none does.</summary>
    public string? Contradiction { get; private set; }

    /// <summary>Whether this entry is durable here, by itself or as part of a state.</summary>
    public bool Holds(LogIndex index, Term term) => index <= Start || (index <= Last && terms[(int)(index.Value - Start.Value) - 1] == term);

    public void Synced(string path, FileImage file)
    {
        if (path == HardStateFile.Path)
        {
            Span<byte> value = stackalloc byte[HardStateFile.ValueBytes];
            if (SlotReader.TryRead(file, value))
                Promise(HardStateFile.Read(value));
        }
        else if (path == LogStart.Path)
        {
            Span<byte> value = stackalloc byte[LogStart.ValueBytes];
            if (SlotReader.TryRead(file, value))
                Truncate(LogStart.Read(value).Position);
        }
        else if (path.EndsWith(".log", StringComparison.Ordinal))
        {
            ReadSegment(path, file);
        }
    }

    // Promises remain, even if the disk has reverted to an older copy.
    private void Promise(HardState found)
    {
        if (found.Covers(HardState))
            HardState = found;
    }

    private void ReadSegment(string path, FileImage file)
    {
        Span<byte> first = stackalloc byte[SegmentHeader.UsedBytes];
        file.ReadDurable(first, 0);
        if (BinaryPrimitives.ReadUInt64LittleEndian(first) == 0)
        {
            segments.Remove(path); // A spare.
            return;
        }

        if (!segments.TryGetValue(path, out var cursor))
        {
            var identity = new LogIdentity(
                new ClusterId(BinaryPrimitives.ReadUInt128LittleEndian(first[16..])), new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(first[32..])));
            segments.Add(path, cursor = new Cursor(identity.Seed(BinaryPrimitives.ReadUInt64LittleEndian(first[40..]))));
        }

        Span<byte> bytes = stackalloc byte[RecordHeader.SizeBytes];
        while (file.ReadDurable(bytes, cursor.Offset) == bytes.Length && RecordHeader.TryRead(bytes, cursor.Seed, out var record))
        {
            Add(record);
            cursor.Offset += RecordHeader.RecordBytes(record.PayloadLength);
        }
    }

    private void Add(in RecordHeader record)
    {
        var position = record.Position;
        if (position.Index > Last.Next || position.Index <= Start)
            Restart(position.Index.Previous);
        terms.RemoveRange((int)(position.Index.Value - Start.Value) - 1, (int)(Last.Value - position.Index.Value) + 1);
        var before = terms.Count > 0 ? terms[^1] : (Term?)null;
        terms.Add(position.Term);
        Contradiction ??= written.Check(label, record, before);
    }

    // A cut keeps the entries after it. A reset does not; it shows as a position that the log does not hold.
    private void Truncate(LogPosition position)
    {
        if (position.Index <= Start)
            return;
        if (position.Index > Last || !Holds(position.Index, position.Term))
        {
            Restart(position.Index);
            return;
        }

        terms.RemoveRange(0, (int)(position.Index.Value - Start.Value));
        Start = position.Index;
    }

    private void Restart(LogIndex at)
    {
        terms.Clear();
        Start = at;
    }

    private sealed class Cursor(uint seed)
    {
        public uint Seed => seed;

        public long Offset { get; set; } = SegmentHeader.SizeBytes;
    }
}
