using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tables.Ahead;

/// <summary>
/// Loads blocks into the cache, several at a time, for a consumer that would read them one after another. It only fills the cache, so no
/// result depends on it. Thread-safe. See docs/design/decisions/read-ahead.md.
/// </summary>
/// <param name="ready">Schedules a reader. Readers are created when they are first needed.</param>
internal sealed class ReadAhead(TableStore tables, Action<IStage> ready, int readersMax = ReadAhead.ReadersDefault)
{
    public const int ReadersDefault = 16;

    // A window takes at most this part of the cache, so that it does not evict its own blocks.
    private const int CacheShare = 8;

    // Ends a probe whose blocks are evicted as fast as they are loaded.
    private const int ProbeBlocksMax = 32;

    private readonly Lock gate = new();
    private readonly Queue<Request> queue = new();
    private readonly Stack<Reader> idle = new();

    // The blocks that are being read, each with the other requests that need it.
    private readonly Dictionary<(Table, long), List<Request>> reading = [];
    private int readers;
    private volatile bool isStopped;

    /// <summary>Reads are so slow that looking for cold blocks pays.</summary>
    public bool IsNeeded => tables.Cache.Latency is { IsSlow: true };

    /// <summary>The consumer's own read meets such a failure again, and reports it.</summary>
    public static bool IsLeftToConsumer(Exception failure) => failure is DiskException or FormatException or ObjectDisposedException;

    /// <summary>A window with a single position.</summary>
    public ReadWindow WindowOf(IEnumerable<CacheProbe> probes)
    {
        var window = new ReadWindow();
        try
        {
            using var view = tables.Pin();
            foreach (var probe in probes)
                window.TryAdd(view, position: 0, probe);
        }
        catch (ObjectDisposedException)
        {
            // The consumer's own read finds that the node has stopped.
        }
        return window;
    }

    /// <summary>Begins to load a window; false if it has nothing cold.</summary>
    /// <param name="loaded">Called once, on any thread, also if reads fail. It must return at once.</param>
    public bool TryLoad(ReadWindow window, Action loaded)
    {
        if (window.Probes.Count == 0)
            return false;
        window.IsLoading = true;
        var progress = new Progress(window, loaded) { Requests = window.Probes.Count, BytesLeft = tables.Cache.CapacityBytes / CacheShare };
        Enqueue(window.Probes.ConvertAll(each => new Request(progress, each.Position, each.Probe)));
        return true;
    }

    /// <summary>
    /// Lets a request wait for the disk without a thread of the pool. It cannot be cancelled, so the limits on requests bound the queue.
    /// </summary>
    public Task LoadAsync(IEnumerable<CacheProbe> probes)
    {
        var loaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return TryLoad(WindowOf(probes), loaded.SetResult) ? loaded.Task : Task.CompletedTask;
    }

    /// <summary>Ends all loads, because the readers may not step any more.</summary>
    public void Stop()
    {
        Request[] waiting;
        lock (gate)
        {
            (isStopped, waiting) = (true, [.. queue]);
            queue.Clear();
        }
        Array.ForEach(waiting, Finish);
    }

    private void Enqueue(List<Request> requests)
    {
        List<Reader> woken = [];
        lock (gate)
        {
            requests.ForEach(queue.Enqueue);
            for (; idle.Count < requests.Count && readers < readersMax; readers++)
                idle.Push(new Reader(this));
            while (woken.Count < requests.Count && idle.TryPop(out var reader))
                woken.Add(reader);
        }
        if (isStopped)
            Stop();
        else
            woken.ForEach(ready);
    }

    private bool Step(Reader reader)
    {
        Request? request;
        lock (gate)
        {
            if (!queue.TryDequeue(out request))
            {
                if (!idle.Contains(reader))
                    idle.Push(reader);
                return false;
            }
        }

        var isParked = false;
        try
        {
            while (request.Blocks++ < ProbeBlocksMax && LoadNext(request, out isParked))
                CoveragePoints.BlockReadAhead.Hit();
        }
        catch (Exception failure) when (IsLeftToConsumer(failure))
        {
            // The other requests go on.
        }
        finally
        {
            if (!isParked)
                Finish(request);
        }
        return true;
    }

    /// <param name="isParked">Another reader is loading the block, and will queue the request again.</param>
    private bool LoadNext(Request request, out bool isParked)
    {
        isParked = false;

        // A view for each block, because evicted blocks keep their memory while older views exist.
        using var view = tables.Pin();
        if (request.Probe(view) is not { } block)
            return false;
        var key = (block.Table, block.Handle.Offset);
        List<Request>? parked;
        lock (gate)
        {
            isParked = reading.TryGetValue(key, out parked);
            parked?.Add(request);
            if (isParked || !request.Progress.TrySpend(request, block.Handle.LengthBytes))
                return false;
            reading.Add(key, parked = []);
        }

        try
        {
            return block.TryLoad();
        }
        finally
        {
            lock (gate)
                reading.Remove(key);
            Enqueue(parked);
        }
    }

    private void Finish(Request request)
    {
        lock (gate)
        {
            if (--request.Progress.Requests > 0)
                return;
        }
        request.Progress.Complete();
    }

    private sealed record Request(Progress Progress, long Position, CacheProbe Probe)
    {
        public int Blocks { get; set; }
    }

    private sealed class Progress(ReadWindow window, Action loaded)
    {
        public int Requests { get; set; }

        public long BytesLeft { get; set; }

        public bool TrySpend(Request request, int sizeBytes)
        {
            var first = window.Probes[0];
            if (BytesLeft <= 0 && request.Probe != first.Probe)
            {
                window.End = Math.Min(window.End, Math.Max(request.Position, first.Position + 1));
                if (request.Position == first.Position)
                    window.Overflowed = first.Position;
                return false;
            }
            BytesLeft -= sizeBytes;
            return true;
        }

        public void Complete()
        {
            window.Probes.Clear();
            window.IsLoading = false;
            loaded();
        }
    }

    private sealed class Reader(ReadAhead owner) : IStage
    {
        public string Name => "read-ahead";

        public StageKind Kind => StageKind.Dedicated;

        public bool Step() => owner.Step(this);
    }
}
