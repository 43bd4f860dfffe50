using Lutra.Keyspace.Layout;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Views;

/// <summary>Hashes one piece of the history in short steps. Used by one thread at a time. Disposes its view.</summary>
internal sealed class PieceHasher : IDisposable
{
    private readonly KeyspaceView view;
    private readonly TableCursor cursor;
    private readonly HistoryPiece piece;
    private readonly long readBytesMax;
    private readonly EntryHash hash = new();
    private readonly KeyspaceMergePass readable;
    private byte[] lastKey = [];
    private long readBytes;

    /// <param name="view">At the position of the piece or later, and not compacted further than it.</param>
    /// <param name="readBytesMax">It stops at the first entry after this many bytes.</param>
    public PieceHasher(KeyspaceView view, HistoryPiece piece, long readBytesMax)
    {
        ArgumentNullException.ThrowIfNull(view);
        ArgumentNullException.ThrowIfNull(piece);
        (this.view, this.piece, this.readBytesMax) = (view, piece, readBytesMax);
        Hashed = piece;
        readable = new KeyspaceMergePass(piece.Floor);
        cursor = view.OpenScan(out _);
    }

    /// <summary>What was hashed: the piece, or its beginning.</summary>
    public HistoryPiece Hashed { get; private set; }

    /// <summary>False if it stopped before the end of the piece.</summary>
    public bool IsWhole { get; private set; }

    public UInt128 Hash { get; private set; }

    /// <summary>Reads about <paramref name="bytes"/>.</summary>
    public Work Advance(long bytes)
    {
        if (readBytes == 0)
            cursor.Seek(piece.From.Key.Span, piece.From.Version);
        for (var until = readBytes + bytes; cursor.IsValid && !piece.End.IsAtOrBefore(cursor.Key, cursor.Version); cursor.Next())
        {
            if (readBytes >= readBytesMax)
            {
                var isSameKey = cursor.Key.SequenceEqual(lastKey);
                Hashed = piece with { End = new HistoryPlace(cursor.Key.ToArray(), isSameKey ? cursor.Version : ulong.MaxValue) };
                return Stop();
            }

            if (readBytes >= until)
                return Work.Unfinished;
            Read();
        }

        IsWhole = true;
        return Stop();
    }

    public void Dispose()
    {
        cursor.Dispose();
        hash.Dispose();
        view.Dispose();
    }

    private Work Stop()
    {
        Hash = hash.End();
        return Work.Finished;
    }

    private void Read()
    {
        var key = cursor.Key;
        var version = cursor.Version;
        var value = cursor.Value.Span;
        readBytes += key.Length + value.Length + sizeof(ulong);
        if (readBytes >= readBytesMax)
            lastKey = key.ToArray();
        if (version > (ulong)piece.Revision || MayBeHidden(key) || !readable.Keep(key, version, value))
            return;

        // This stamp is added to a revision later, so another node may have hashed without it.
        if (key[0] == TableKeys.Stamps && RevisionStamp.IsUnknownRecord(value))
            return;
        hash.Entry.Bytes(key);
        hash.Entry.Varint(version);
        hash.Entry.Bytes(value);
        hash.EndEntry();
    }

    /// <summary>
    /// The piece begins between two versions of this key, at or below the compacted revision. A newer version before the piece may hide
    /// them, so they are left out.
    /// </summary>
    private bool MayBeHidden(ReadOnlySpan<byte> key) => piece.From.Version <= (ulong)Math.Max(0, piece.Floor) && key.SequenceEqual(piece.From.Key.Span);
}
