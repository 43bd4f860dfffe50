using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Views;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Backup.Format;

/// <summary>
/// The content of a <see cref="LogObject"/>: u128 hash of the entry before it, for each entry varint term, u8 kind and bytes payload, then
/// varint revision after the last one (0: unknown).
/// </summary>
internal sealed record LogContent(UInt128 Previous, IReadOnlyList<Entry> Entries, long Revision)
{
    /// <summary>The link of a log that begins with the state that a node started with, whose last entry it may not have.</summary>
    public static UInt128 UnknownLink => UInt128.Zero;

    /// <summary>What the next object must have as <see cref="Previous"/>.</summary>
    public UInt128 Link => LinkAfter(Entries.Count);

    public static UInt128 HashOf(in Entry entry)
    {
        using var hash = new EntryHash();
        hash.Entry.Varint(entry.Index.Value);
        Write(entry, hash.Entry);
        return hash.End();
    }

    /// <summary>The leader's time; null for entries that have none.</summary>
    public static long? TimeOf(in Entry entry)
    {
        if (entry.Kind != EntryKind.Command)
            return null;
        var source = new ByteReader(entry.Payload);
        return CommandHeader.Read(ref source).TimeMillis;
    }

    /// <exception cref="FormatException">It is not the content of this object.</exception>
    public static LogContent Read(LogObject name, ReadOnlyMemory<byte> content)
    {
        var source = new ByteReader(content);
        var previous = source.UInt128();
        List<Entry> entries = [];
        while (entries.Count < name.Count)
            entries.Add(new Entry(new LogIndex((ulong)(name.First + entries.Count)), new Term(source.Varint()), (EntryKind)source.Byte(), source.Bytes()));
        var revision = source.VarintSigned();
        source.ExpectEnd();
        return new LogContent(previous, entries, revision);
    }

    /// <summary>The content of an object that this one <see cref="LogObject.Includes"/>.</summary>
    public LogContent PartOf(LogObject included)
    {
        var skipped = (int)(included.First - (long)Entries[0].Index.Value);
        return new LogContent(
            LinkAfter(skipped), [.. Entries.Skip(skipped).Take(included.Count)], skipped + included.Count == Entries.Count ? Revision : 0);
    }

    /// <summary>The hash of the last of this many entries, or of the entry before them.</summary>
    public UInt128 LinkAfter(int count) => count == 0 ? Previous : HashOf(Entries[count - 1]);

    public void Write(ByteWriter target)
    {
        target.UInt128(Previous);
        foreach (var entry in Entries)
            Write(entry, target);
        target.Varint(Revision);
    }

    private static void Write(in Entry entry, ByteWriter target)
    {
        target.Varint(entry.Term.Value);
        target.Byte((byte)entry.Kind);
        target.Bytes(entry.Payload.Span);
    }
}
