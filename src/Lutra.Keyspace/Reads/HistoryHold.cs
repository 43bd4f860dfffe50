using Lutra.Storage.Tables;

namespace Lutra.Keyspace;

/// <summary>Keeps every revision readable that was readable when the hold was taken, until it is disposed.</summary>
internal sealed class HistoryHold(TableStore tables, HeldHistory history) : IDisposable
{
    private readonly HeldHistory.Floor floor = history.Hold();

    // An installation that is under way counts as one that comes later.
    private readonly int installations = tables.InstallationSteps & ~1;
    private bool isDisposed;

    /// <summary>Pins the newest tables for one slice of a read.</summary>
    /// <exception cref="LutraException">Unavailable: the held revisions are gone.</exception>
    public TableView Pin()
    {
        var view = tables.Pin();
        try
        {
            if (floor.HasExpired || (tables.InstallationSteps != installations && KeyspaceView.StateOf(view).Floor > floor.Revision))
                throw new LutraException(LutraError.Unavailable, "The revision was compacted before the response had been read. Retry the request.");
            return view;
        }
        catch
        {
            view.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        if (!isDisposed && history.Release(floor))
            tables.Reclaim();
        isDisposed = true;
    }
}
