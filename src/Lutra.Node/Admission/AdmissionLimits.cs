using Lutra.Node.Model.Options;

namespace Lutra.Node.Admission;

/// <summary>
/// The capacities and thresholds of admission. Four constants divide messages and connections into classes, and everything else follows
/// from the memory limit. docs/design/admission.md explains the rules that use them.
/// </summary>
/// <param name="options">Fitted to the memory limit by <see cref="MemoryBudget"/>.</param>
internal sealed class AdmissionLimits(LutraNodeOptions options)
{
    /// <summary>A message up to this size costs little more than its call, so it never waits, however busy the node is.</summary>
    public const int CheapBytes = 2 * 1024;

    /// <summary>A message up to this size is charged to its stream. A larger one needs a reservation.</summary>
    public const int SmallBytes = 16 * 1024;

    /// <summary>A large response is encoded, reserved and sent in chunks of this size.</summary>
    public const int ChunkBytes = 256 * 1024;

    /// <summary>The memory of one open call. The first call of a connection is not counted against the stream pool.</summary>
    public const int CallBytes = 8 * 1024;

    /// <summary>A connection that is charged no more than six calls is never refused or dropped.</summary>
    public const int ProtectedBytes = 6 * CallBytes;

    /// <summary>A response is encoded in one pass if it is no larger than this and the pool has memory to spare.</summary>
    public const int BufferedResponseBytes = 16 * ChunkBytes;

    /// <summary>A connection whose unsent responses exceed this reads only in turns, because a read allocates before it reserves.</summary>
    public const int BusyBytes = 4 * ChunkBytes;

    /// <summary>The memory limit provides this much for each busy connection, with its buffers and TLS.</summary>
    public const int ConnectionBytes = 128 * 1024;

    private readonly MemoryBudget budget = MemoryBudget.Of(options);

    /// <summary>The pool for requests, from their arrival until they have been executed.</summary>
    public long RequestPoolBytes => options.RequestBytesMax;

    /// <summary>The pool for expensive writes: one member's part of the log's queue. More would only delay other writes.</summary>
    public long WritePoolBytes => Math.Min(budget.QueueBytes / 4, 16 * 1024 * 1024);

    /// <summary>The pool for sorting, and for results that are collected in memory.</summary>
    public long WorkPoolBytes => budget.DividedBytes / 16;

    /// <summary>The pool for encoded responses and events, until they have been sent.</summary>
    public long ResponsePoolBytes => budget.DividedBytes / 10;

    /// <summary>The pool for the flushed memtables that snapshots keep in memory.</summary>
    public long SnapshotPoolBytes => budget.DividedBytes / 10;

    /// <summary>The pool for open calls and watches, with their headers, small messages and queued events.</summary>
    public long StreamPoolBytes => budget.DividedBytes / 5;

    /// <summary>The most that one call sorts or collects.</summary>
    public long WorkBytesMax => options.Tuning.ResponseBytesMax;

    /// <summary>What a snapshot download holds: the memtable of its revision.</summary>
    public long SnapshotBytes => options.MemtableBytes;

    /// <summary>How long a request may wait for memory.</summary>
    public TimeSpan WaitTimeout => TimeSpan.FromMilliseconds(options.RequestTimeoutMillis);

    /// <summary>The calls that one connection may open. Its client queues further ones, which the stream pool would refuse.</summary>
    public long StreamsMax => StreamPoolBytes / CallBytes;

    /// <summary>What a connection may send before its request is read. It also fills this buffer with a refused request.</summary>
    public long ReadBufferBytes => Math.Min(BufferBytes, ChunkBytes / 4);

    /// <summary>What an HTTP/2 stream may send before its request is admitted. A small message and its prefix always fit.</summary>
    public int StreamWindowBytes => (int)Math.Clamp(BufferBytes, SmallBytes + (4 * 1024), ChunkBytes);

    // No memory is reserved for these buffers, so they are small enough that 2,048 full ones fit in the stream pool.
    private long BufferBytes => StreamPoolBytes / 2048;

    /// <summary>
    /// What a request reserves. It is in memory as it was received, as a command and as a log entry. Even an empty one takes its share of
    /// <see cref="LutraNodeOptions.RequestsMax"/>, so that no connection can use up that limit.
    /// </summary>
    public long RequestBytes(long sizeBytes) => Math.Max(3 * sizeBytes, Math.Min(RequestPoolBytes / options.RequestsMax, SmallBytes));
}
