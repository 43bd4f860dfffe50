using Lutra.Node.Api.Handlers;

namespace Lutra.Node.Api;

/// <summary>A watch for callers that poll many watches without a task for each. Not thread-safe.</summary>
internal sealed class NodeWatch : IDisposable
{
    private readonly WatchReader reader;

    internal NodeWatch(WatchReader reader) => this.reader = reader;

    /// <summary>
    /// The next batch; null if there is none yet, and then the signal follows. Throws <see cref="LutraException"/>: compacted, or the node
    /// stops.
    /// </summary>
    public WatchBatch? TryTake() => reader.TryTake();

    /// <summary>
    /// The revision up to which everything was taken; none if the watch is behind or its first revision does not exist yet.
    /// </summary>
    public Revision Progress() => reader.Watcher.Progress();

    public void Dispose() => reader.Dispose();
}
