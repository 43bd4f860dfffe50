using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables;

/// <summary>Decides which entries a merge may drop. The tables themselves know only bytes.</summary>
internal interface IMergeRule
{
    /// <summary>
    /// Begins a merge. With <paramref name="includesOldest"/> no older table remains, so a dropped tombstone cannot uncover an older entry.
    /// </summary>
    IMergePass Begin(bool includesOldest);

    /// <summary>Whether a merge of everything would keep this entry; <paramref name="view"/> shows the state.</summary>
    bool IsReadable(TableView view, ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value);

    /// <summary>Whether the entry hides older ones, so that only a merge that includes the oldest table may drop it.</summary>
    bool IsDeletion(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => true;

    /// <summary>
    /// Whether a large value of this key may be stored in a blob table, which merges do not read. The rule and its passes may then get only
    /// the first bytes of the value, at least four.
    /// </summary>
    bool AllowsBlob(ReadOnlySpan<byte> key) => false;

    /// <summary>Whether readers may skip deleted keys of this kind. <see cref="IsDeletion"/> must be exact for them.</summary>
    internal bool MayBeSkipped(ReadOnlySpan<byte> key) => false;

    /// <summary>Whether the entry only records a change, so that it is history even without a newer version.</summary>
    internal bool IsChangeRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => false;
}

/// <summary>
/// Receives the entries of a merge in order (key ascending, newest version first) and decides which to keep. The first is always the first
/// of the store, also if the merge goes on at a later key.
/// </summary>
internal interface IMergePass
{
    bool Keep(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value);
}
