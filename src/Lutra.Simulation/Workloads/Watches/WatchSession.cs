using Lutra.Node.Watches;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads.Watches;

/// <summary>
/// One watch on one node, while both live. Events are taken in the node's process, at once or at the speed of the reader.
/// </summary>
/// <param name="memory">Pays for the queued events.</param>
/// <param name="took">Receives what the watch delivered.</param>
/// <param name="refused">Receives the reason when the watch ends, unless its node died.</param>
internal sealed class WatchSession(
    SimulatedNode node, WatchOperation watch, ScarceMemory memory, Action<WatchBatch> took, Action<LutraException> refused)
{
    private readonly SimulatedProcess? process = node.Process;
    private Watcher? watcher;
    private StreamedWatch? streamed;
    private bool isOver;
    private bool isWaiting;

    public SimulatedNode Node => node;

    /// <summary>How long the reader pauses before each batch; zero: it takes everything at once.</summary>
    public TimeSpan Slowness { get; set; }

    /// <summary>The watch uses an etcd stream with fragments of at most this size (0: no fragments); null: it is local.</summary>
    public int? StreamedIn { get; init; }

    /// <summary>The first revision that it should deliver; null: it is not open yet.</summary>
    public long? First { get; private set; }

    /// <summary>The oldest revision that can still be read on its node.</summary>
    public long Floor => node.Loop?.Replica?.Keyspace.CompactRevision.Value ?? 0;

    public void Open() => process?.After(TimeSpan.Zero, () =>
    {
        if (isOver || node.Process != process || node.Loop?.Replica is not { } replica)
            return;
        Guarded(() =>
        {
            var first = watch.From.Value > 0 ? watch.From.Value : replica.Keyspace.Revision.Value + 1;
            if (StreamedIn is { } bytes)
                streamed = new StreamedWatch(replica, watch, first, bytes > 0, Math.Max(bytes, 1), memory, Signal);
            else
                watcher = replica.Watches.Open(watch, watch.From, Signal, memory);
            First = first;
        });
        Signal();
    });

    /// <summary>Up to where the node says that everything was taken; 0: unknown, or reported later in a batch without changes.</summary>
    public long Progress()
    {
        if (isOver || process is not { IsAlive: true, IsPaused: false })
            return 0;
        streamed?.AskProgress();
        return watcher?.Progress().Value ?? 0;
    }

    public void Close()
    {
        isOver = true;
        if (process is { IsAlive: true })
        {
            watcher?.Close();
            streamed?.Close();
            memory.RequireReleased();
        }
    }

    /// <summary>There may be something to take. Schedules a look, unless one is scheduled.</summary>
    public void Signal()
    {
        if (isWaiting || isOver)
            return;
        isWaiting = true;
        process!.After(Slowness, Take);
    }

    private void Take()
    {
        isWaiting = false;
        var tookSome = false;
        Guarded(() =>
        {
            while (!isOver && (watcher?.TryTake() ?? streamed?.TryTake()) is { } batch)
            {
                tookSome = true;
                took(batch);
                if (Slowness > TimeSpan.Zero)
                    break;
            }
        });
        if (tookSome && Slowness > TimeSpan.Zero)
            Signal();
    }

    private void Guarded(Action action)
    {
        try
        {
            action();
        }
        catch (LutraException reason)
        {
            Close();
            refused(reason);
        }
        catch (IOException damage)
        {
            // A damaged disk: the node says so to readers.
            Close();
            refused(new LutraException(LutraError.Unavailable, damage.Message, damage));
        }
    }
}
