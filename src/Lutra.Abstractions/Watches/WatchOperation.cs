using Lutra.Abstractions.Watches;

namespace Lutra;

/// <summary>What to watch.</summary>
/// <param name="Range">The keys to watch.</param>
/// <param name="From">The first revision to report; none: changes after now. May be in the future.</param>
/// <param name="ReturnPrevious">Include the previous version of each key, unless it was compacted.</param>
/// <param name="NoPuts">Omit puts.</param>
/// <param name="NoDeletes">Omit deletions.</param>
/// <param name="ProgressEvery">Report the current revision in an empty batch after this time without changes; null: only at the
/// beginning.</param>
public sealed record WatchOperation(
    KeyRange Range, Revision From = default, bool ReturnPrevious = false, bool NoPuts = false, bool NoDeletes = false, TimeSpan? ProgressEvery = null)
{
    /// <summary>
    /// Allows an embedded node to deliver a large revision in several batches (<see cref="WatchBatch.IsPartial"/>), so that a deletion of
    /// millions of keys is never in memory at once. A remote client always joins the parts.
    /// </summary>
    public bool AllowPartialRevisions { get; init; }

    /// <summary>
    /// The revision before <see cref="From"/> was read from the store. A client that reconnects to a store below it throws
    /// <see cref="LutraError.FutureRevision"/> instead of waiting for it.
    /// </summary>
    internal bool ContinuesRead { get; init; }

    /// <summary>The watch resumes, and the store has had the revision before <see cref="From"/>. So that is not in the future.</summary>
    internal bool HasReachedFrom { get; init; }

    internal ProgressRequests? ProgressRequests { get; init; }

    /// <summary>Takes the outcomes of the attempts to resume the watch. Null: it is reported with the client's other watches.</summary>
    internal IAttempts? Attempts { get; init; }
}
