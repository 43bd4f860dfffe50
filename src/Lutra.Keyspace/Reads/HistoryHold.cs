using Lutra.Keyspace.Layout;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>
/// Lets a long read finish at its revision although the store is compacted meanwhile. A large response is read in slices, and pins the
/// tables only during a slice, so that a slow client keeps no memory or files in use. Between two slices, a merge could drop versions that
/// the read still needs. A hold prevents that: every revision that was readable when it was taken stays readable until it is disposed.
/// </summary>
/// <remarks>
/// <para>
/// The hold must be taken before the read's first view is pinned. A view from <see cref="Pin"/> then has every held revision, or the call
/// throws; it never shows a part of one. The call throws in two cases. The hold has expired, for example
/// <see cref="HeldHistory.HoldMillisMax"/> after the compaction. Or a state transfer has installed tables that are compacted further, or
/// belong to another history.
/// </para>
/// <para>
/// For example, a read begins at revision 50, when the store is compacted to 40. A client then compacts to 60. New reads at 50 are refused
/// at once, but merges still act as if the store were compacted to 40, until this read has ended.
/// </para>
/// </remarks>
internal sealed class HistoryHold : IDisposable
{
    private readonly TableStore tables;
    private readonly HeldHistory history;
    private readonly HeldHistory.Floor floor;
    private readonly int installations;
    private bool isDisposed;

    public HistoryHold(TableStore tables, HeldHistory history)
        : this(tables, history, history.Hold(), tables.FinishedInstallationSteps)
    {
    }

    private HistoryHold(TableStore tables, HeldHistory history, HeldHistory.Floor floor, int installations) =>
        (this.tables, this.history, this.floor, this.installations) = (tables, history, floor, installations);

    /// <summary>
    /// The oldest revision that it keeps readable in views that were pinned before this call. <see cref="long.MaxValue"/> if it has expired,
    /// or the tables were replaced.
    /// </summary>
    public long Floor => floor.HasExpired || tables.InstallationSteps != floor.Installations ? long.MaxValue : floor.Revision;

    /// <summary>Another hold on the same revisions, which expires at the same time.</summary>
    public HistoryHold Share() => new(tables, history, history.Hold(floor), installations);

    /// <summary>Shows that the read has not stalled, as pinning does. Thread-safe.</summary>
    public void Touch() => floor.WasUsed = true;

    /// <summary>Pins the newest tables for one slice of a read.</summary>
    /// <exception cref="LutraException">Unavailable: the held revisions are gone.</exception>
    public TableView Pin() => Checked(tables.Pin());

    /// <inheritdoc cref="TableStore.PinDetached()"/>
    public TableView PinDetached() => Checked(tables.PinDetached());

    /// <summary>The view for one slice of a cursor.</summary>
    public TableView PinFor(ResultCursor cursor) => cursor.IsScattered ? PinDetached() : Pin();

    public void Dispose()
    {
        if (!isDisposed && history.Release(floor))
            tables.Reclaim();
        isDisposed = true;
    }

    private TableView Checked(TableView view)
    {
        Touch();
        try
        {
            if (floor.HasExpired || (tables.InstallationSteps != installations && !IsIn(StateRecord.Load(view))))
            {
                throw new LutraException(
                    LutraError.Unavailable, "The revision was compacted before the response had been read. Retry the request.");
            }
            return view;
        }
        catch
        {
            view.Dispose();
            throw;
        }
    }

    private bool IsIn(in StateRecord state) => state.Floor <= floor.Revision && state.ClearedAt == floor.ClearedAt;
}
