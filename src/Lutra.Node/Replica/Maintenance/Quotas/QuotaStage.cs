using System.Collections.Concurrent;
using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Replica.Maintenance.Quotas;

/// <summary>Reads the tables for quotas in the background, one job in each step.</summary>
internal sealed class QuotaStage(string name, KeyspaceStore keyspace, IScheduler scheduler) : IStage
{
    private readonly ConcurrentQueue<Action> jobs = new();

    public string Name => name;

    // Writes may wait for it, so it must not wait for merges.
    public StageKind Kind => StageKind.Dedicated;

    /// <param name="done">Called from the stage; with null if the tables cannot be read.</param>
    public void Add<T>(Func<KeyspaceView, T> read, Action<T?> done)
    {
        jobs.Enqueue(() => done(Read(read)));
        scheduler.Ready(this);
    }

    public bool Step()
    {
        if (!jobs.TryDequeue(out var job))
            return false;
        job();
        return true;
    }

    private T? Read<T>(Func<KeyspaceView, T> read)
    {
        try
        {
            using var view = keyspace.PinDetached();
            return read(view);
        }
        catch (DiskException)
        {
            // The scrubber reports the damage.
            return default;
        }
    }
}
