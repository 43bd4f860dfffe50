using Lutra.Node.Admission;
using Lutra.Node.Api.Audit;
using Lutra.Node.Api.Handlers;

namespace Lutra.Server.Etcd.Watches;

internal sealed class StreamWatch(long id, bool wantsProgress, bool isFragmented, Action<StreamWatch> ready) : IDisposable
{
    private WatchReader? source;
    private int isReady;

    public long Id => id;

    public bool WantsProgress => wantsProgress;

    public bool IsFragmented => isFragmented;

    /// <summary>Whether it also gets a progress notification after each compaction.</summary>
    public bool WantsProgressAfterCompaction { get; init; }

    /// <summary>The revision of the last event that was sent, or the one before the start of the watch.</summary>
    public Revision LastEvent { get; set; }

    public WatchReader Reader => source!;

    public AccessRecord? Record { get; private set; }

    /// <summary>Where it is counted for its client.</summary>
    public ClientLoad? Load { get; private set; }

    public bool IsClosed { get; private set; }

    /// <summary>Whether events were sent since the last progress check.</summary>
    public bool WasSentSinceProgress { get; set; }

    /// <summary>Throws <see cref="LutraException"/> if the watch cannot start.</summary>
    /// <param name="open">Starts the watch, given a callback for new events.</param>
    public void Open(Func<Action, WatchReader> open, AccessRecord? record = null, ClientLoad? load = null)
    {
        (source, Record, Load) = (open(Signal), record, load);
        source.Watcher.ScanAccount = load;
        load?.AddWatches(1);
    }

    /// <summary>Queues the watch in its stream, once until <see cref="ClearSignal"/>. Thread-safe.</summary>
    public void Signal()
    {
        if (Interlocked.Exchange(ref isReady, 1) == 0)
            ready(this);
    }

    /// <summary>Called before events are taken, so that later ones signal again.</summary>
    public void ClearSignal() => Volatile.Write(ref isReady, 0);

    /// <summary>The revision up to which everything was taken; none while the watch has not caught up.</summary>
    public Revision Progress() => Reader.Watcher.Progress();

    public void Dispose()
    {
        Load?.AddWatches(-1);
        (IsClosed, Load) = (true, null);
        source?.Dispose();
    }
}
