using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Store;
using Lutra.Node.Model;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>
/// Keeps the history of an undo or a revert readable from one page to the next. Its own writes turn data into history, so the size limit
/// could otherwise compact the revision that it goes back to when it is half done. Thread-safe.
/// </summary>
internal sealed class RevertHolds(KeyspaceStore keyspace, NodeClock clock)
{
    private const int HoldsMax = 16;

    // How long a client may take to ask for the next page.
    private const long TimeoutMillis = 15_000;

    private readonly Lock gate = new();

    // By the revision that the request names.
    private readonly SortedDictionary<long, (HistoryHold Hold, long UntilMillis)> holds = [];

    /// <summary>The hold for one page: on what the previous page could read, or else on the present history.</summary>
    public HistoryHold Hold(Revision named)
    {
        lock (gate)
            return holds.TryGetValue(named.Value, out var kept) && kept.Hold.Floor != long.MaxValue ? kept.Hold.Share() : keyspace.Hold();
    }

    /// <summary>Keeps what a page holds for the next one.</summary>
    public void Keep(Revision named, HistoryHold hold)
    {
        lock (gate)
        {
            Release(named);
            if (holds.Count < HoldsMax)
                holds.Add(named.Value, (hold.Share(), clock.NowMillis + TimeoutMillis));
        }
    }

    public void Release(Revision named)
    {
        lock (gate)
        {
            if (holds.Remove(named.Value, out var kept))
                kept.Hold.Dispose();
        }
    }

    public void Tick(long nowMillis)
    {
        lock (gate)
        {
            if (holds.Count == 0)
                return;
            foreach (var (revision, (hold, untilMillis)) in holds.ToArray())
            {
                if (nowMillis < untilMillis)
                    hold.Touch();
                else
                    Release(new Revision(revision));
            }
        }
    }
}
