using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup.Writing.Plans;

/// <summary>Decides when the log in the destination is listed, and when it gets a marker. One thread only, unless noted.</summary>
internal sealed class ShippingSchedule(long markerIntervalMillis)
{
    private const long WatchMillis = 10_000;

    // While the log grows by so few entries, retaining them costs nothing, and the listings would be a large part of all requests.
    private const long QuietWatchMillis = 25_000;
    private const int QuietEntriesMax = 100;

    // After a pause, a copy of this node may have continued the timeline. While uploads follow each other, it is always behind them.
    private const long PauseMillis = 5_000;

    // A marker after every write would double the uploads of a store that is written to every other second.
    private const int QuietRoundsBeforeMarker = 3;

    private long watchedMillis = -QuietWatchMillis;
    private long confirmedMillis;
    private long nextMarkerMillis;
    private int quietRounds;

    /// <summary>Whether a node that is not the writer looks for the end of the log.</summary>
    /// <param name="entriesBehind">How many applied entries the backup is not known to have; null if no log is known.</param>
    public bool IsWatchDue(long nowMillis, long? entriesBehind) =>
        entriesBehind is null or > 0 && nowMillis - watchedMillis >= (entriesBehind <= QuietEntriesMax ? QuietWatchMillis : WatchMillis);

    /// <summary>Whether the writer checks that the log still ends where it left it.</summary>
    public bool IsConfirmationDue(long nowMillis, bool hasEntries, bool isInDoubt) =>
        nowMillis - confirmedMillis >= PauseMillis && (hasEntries || isInDoubt || nowMillis >= nextMarkerMillis);

    /// <summary>The marker that ends a round in which every entry was uploaded.</summary>
    /// <param name="before">The last object when the round began.</param>
    /// <param name="isLast">No round follows.</param>
    public Marker EndRound(long nowMillis, LogObject before, LogObject head, bool isLast)
    {
        quietRounds = head == before ? quietRounds + 1 : 0;
        if (head.Count > 0)
            return isLast || quietRounds >= QuietRoundsBeforeMarker ? Marker.AfterWrites : Marker.None;
        return !isLast && nowMillis >= nextMarkerMillis ? Marker.Idle : Marker.None;
    }

    public void Watched(long nowMillis) => watchedMillis = nowMillis;

    public void Confirmed(long nowMillis) => confirmedMillis = nowMillis;

    public void Uploaded(long nowMillis)
    {
        watchedMillis = confirmedMillis = nowMillis;
        nextMarkerMillis = nowMillis + markerIntervalMillis;
    }

    /// <summary>Makes an idle marker due now. Thread-safe.</summary>
    public void RequestMarker() => Volatile.Write(ref nextMarkerMillis, 0);
}

internal enum Marker
{
    None,

    /// <summary>Follows a burst of writes, so that the loss of its last object is noticed.</summary>
    AfterWrites,

    /// <summary>Records that nothing was written until now.</summary>
    Idle,
}
