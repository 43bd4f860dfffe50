using Lutra.Keyspace.Layout;
using Lutra.Raft;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Views;

/// <summary>
/// A range of the entries that clients can still read: the versions of their keys, the index by revision, and the stamps. It is the same on
/// every node that has applied the log up to <paramref name="Applied"/> and has not compacted further.
/// </summary>
/// <param name="End">The first entry after it; <see cref="HistoryPlace.End"/>: there is none.</param>
/// <param name="Revision">Later changes are left out.</param>
/// <param name="Floor">The compacted revision; -1 if nothing was compacted.</param>
internal sealed record HistoryPiece(HistoryPlace From, HistoryPlace End, LogIndex Applied, long Revision, long Floor);

/// <summary>A position in the tables, which are sorted by key, and the versions of a key from new to old.</summary>
/// <param name="Key">As in the tables; empty: after all entries.</param>
internal readonly record struct HistoryPlace(ReadOnlyMemory<byte> Key, ulong Version)
{
    public const int KeyBytesMax = TableStore.KeyBytesMax;

    public static readonly HistoryPlace Start = new(new[] { TableKeys.User }, ulong.MaxValue);

    public static readonly HistoryPlace End;

    /// <summary>Whether the key belongs to the clients' keys, the index by revision or the stamps.</summary>
    public bool IsInHistory => !Key.IsEmpty && Key.Span[0] is TableKeys.User or TableKeys.Revisions or TableKeys.Stamps;

    internal bool IsAtOrBefore(ReadOnlySpan<byte> key, ulong version) =>
        !Key.IsEmpty && Key.Span.SequenceCompareTo(key) is var order && (order < 0 || (order == 0 && version <= Version));
}
