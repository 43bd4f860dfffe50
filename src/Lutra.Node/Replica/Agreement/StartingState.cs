using Lutra.Keyspace.Views;

namespace Lutra.Node.Replica.Agreement;

/// <summary>
/// The state with which a node started, pinned before it applied anything. The earlier backup has reached that state, so a new backup that
/// begins with it leaves no gap. Thread-safe.
/// </summary>
internal sealed class StartingState(KeyspaceView pinned) : IDisposable
{
    private KeyspaceView? view = pinned;
    private long begunAtMillis;

    public long Index { get; } = (long)pinned.Applied.Index.Value;

    public long Revision { get; } = pinned.Revision.Value;

    /// <summary>The time of the last command; 0 if there was none.</summary>
    public long TimeMillis { get; } = pinned.State.TimeMillis;

    public bool IsPinned => Volatile.Read(ref view) is not null;

    /// <summary>The time of the point at which a log has begun with this state; 0 if none has.</summary>
    public long BegunAtMillis
    {
        get => Volatile.Read(ref begunAtMillis);
        set => Volatile.Write(ref begunAtMillis, value);
    }

    /// <summary>Passes the view to the writer of a base copy; null if it is gone, or no log begins with it.</summary>
    public KeyspaceView? Take() => BegunAtMillis == 0 ? null : Interlocked.Exchange(ref view, null);

    public void Dispose() => Interlocked.Exchange(ref view, null)?.Dispose();
}
