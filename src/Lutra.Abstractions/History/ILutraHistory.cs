namespace Lutra;

/// <summary>
/// The retained revisions of a store: who changed what and when, differences, undo and revert. The methods return bounded pages;
/// <c>HistoryExtensions</c> enumerates them. Revisions that are not retained fail with <see cref="LutraError.Compacted"/>.
/// </summary>
public interface ILutraHistory
{
    /// <summary>The revision that was current at a time, by the clocks of the leaders.</summary>
    /// <exception cref="LutraException">The time is before the retained history, or the store is unavailable.</exception>
    ValueTask<Revision> RevisionAtAsync(DateTimeOffset time, ReadOptions options = default, CancellationToken cancellationToken = default);

    /// <summary>Reads changes in the order of their revisions. Requires read permission on the range.</summary>
    /// <inheritdoc cref="ILutraClient.RangeAsync" path="/exception"/>
    ValueTask<HistoryPage<KeyChange>> ReadPageAsync(HistoryQuery query, ReadOptions options = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Reads the keys whose value or lease differs between two revisions, in key order. Requires read permission on the range.
    /// </summary>
    /// <inheritdoc cref="ILutraClient.RangeAsync" path="/exception"/>
    ValueTask<HistoryPage<KeyDifference>> DiffPageAsync(DiffQuery query, ReadOptions options = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Reverts changes of one revision with new writes, one transaction for each page. Keys that changed since are left alone. It is safe
    /// to repeat, so an interrupted undo resumes by starting again. Requires read and write permission on the changed keys.
    /// </summary>
    /// <exception cref="LutraException">The revision is not retained, or the store is unavailable or refuses a write.</exception>
    ValueTask<HistoryPage<KeyUndo>> UndoPageAsync(UndoRequest request, CancellationToken cancellationToken = default);

    /// <summary>
    /// Puts keys back as they were at a revision, in key order and one transaction for each page. It writes only keys that differ, and
    /// a concurrent write wins. Keys that have a lease, and the entries of locks, are left alone. An interrupted revert resumes by starting
    /// again. Requires read and write permission on the range.
    /// </summary>
    /// <exception cref="LutraException">The revision is not retained, or the store is unavailable or refuses a write.</exception>
    ValueTask<HistoryPage<KeyRevert>> RevertPageAsync(RevertRequest request, CancellationToken cancellationToken = default) =>
        throw new LutraException(LutraError.InvalidArgument, "This store does not support reverting.");
}
