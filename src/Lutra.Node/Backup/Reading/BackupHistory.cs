using Lutra.Keyspace.History;
using Lutra.Keyspace.Reads;
using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup.Reading;

/// <summary>
/// The history that a backup has recorded, with times and users, rebuilt in temporary files. The compactions in its log discard nothing,
/// so it reaches back as far as that of the base copy with which the replay began, or to the last copy or forced takeover
/// of a follower that skipped revisions. Read-only, and for one thread at a time.
/// </summary>
internal sealed class BackupHistory : ILutraHistory, IDisposable
{
    private const long SliceBudget = 16 * 1024;

    private readonly Replay replay;
    private readonly IDisposable files;
    private readonly long floor;

    /// <param name="plan">Leads to the last point of the history.</param>
    /// <param name="from">The time or revision that it should reach back to; null: as far as the unbroken log does.</param>
    /// <param name="files">Disposed with this object.</param>
    public BackupHistory(RestorePlan plan, RestoreRequest? from, ReplayContext context, IDisposable files)
    {
        // The copies that are too new come last, oldest first. They serve if no other can be read, and cover less.
        BaseCopy[] early = [.. plan.Bases.Where(copy => copy.Point.Revision <= from?.Revision || copy.Point.Time <= from?.Time)];
        plan = plan with { Bases = [.. early, .. plan.Bases.Except(early).Reverse()] };
        replay = Replay.Run(plan, context, (imported, _) => imported.Keyspace.KeepHistory());
        (floor, this.files) = (replay.Keyspace.KeptFloor, files);
    }

    /// <summary>The last point of the history.</summary>
    public BackupPoint End => replay.Point;

    /// <summary>The keys at <see cref="End"/>, in key order.</summary>
    public IEnumerable<KeyValue> Keys(KeyRange range, CancellationToken cancellationToken) =>
        BackupRestore.KeysOf(replay, range, cancellationToken);

    public ValueTask<Revision> RevisionAtAsync(
        DateTimeOffset time, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        Read(() => new TimeSearch(time, End.Revision, floor), static search => search.Result, cancellationToken);

    public ValueTask<HistoryPage<KeyChange>> ReadPageAsync(
        HistoryQuery query, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        Read(() => new HistoryCursor(query, End.Revision, floor), static cursor => cursor.ToPage(), cancellationToken);

    public ValueTask<HistoryPage<KeyDifference>> DiffPageAsync(
        DiffQuery query, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        DiffPageAsync(query, user: null, cancellationToken);

    /// <param name="user">See <see cref="RevertRequest.User"/>.</param>
    public ValueTask<HistoryPage<KeyDifference>> DiffPageAsync(DiffQuery query, string? user, CancellationToken cancellationToken) =>
        Read(() => new DiffCursor(query, End.Revision, floor, user), static cursor => cursor.ToPage(), cancellationToken);

    public ValueTask<HistoryPage<KeyUndo>> UndoPageAsync(UndoRequest request, CancellationToken cancellationToken = default) =>
        throw new LutraException(LutraError.InvalidArgument, "A backup cannot be changed.");

    public void Dispose()
    {
        replay.Dispose();
        files.Dispose();
    }

    private ValueTask<TResult> Read<TCursor, TResult>(
        Func<TCursor> open, Func<TCursor, TResult> finish, CancellationToken cancellationToken)
        where TCursor : ResultCursor
    {
        try
        {
            using var hold = replay.Keyspace.Hold();
            using var view = hold.Pin();
            var cursor = open();
            while (!cursor.IsDone)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var budget = SliceBudget;
                cursor.Read(view, DiscardingSink.Instance, ref budget, long.MaxValue);
            }

            return new(finish(cursor));
        }
        catch (LutraException early) when (early.Error == LutraError.Compacted)
        {
            throw new LutraException(
                LutraError.Compacted, $"{early.Message} The backup has no unbroken log from an earlier point to {End}.", early);
        }
    }
}
