using Lutra.Raft;
using Lutra.Storage.Log.Segments;

namespace Lutra.Storage.Log.Writing;

/// <summary>
/// Work that the loop queued for the log writer: a hard state, a reset, a cut, entries. Raft's limit on entries in flight bounds it. Adding
/// swaps between two lists and allocates nothing. Adding is thread-safe; only the writer takes.
/// </summary>
internal sealed class AppendQueue
{
    private readonly Lock gate = new();
    private List<Entry> gathering = [];
    private long gatheringBytes;
    private HardState? hardState;
    private QueuedReset? reset;
    private LogIndex? cut;
    // Writer only.
    private List<Entry> taken = [];
    private int takenCount;
    private long takenBytes;

    /// <summary>Size of the queued records.</summary>
    public long WaitingBytes => Interlocked.Read(ref gatheringBytes) + Interlocked.Read(ref takenBytes);

    public bool HasWork
    {
        get
        {
            lock (gate)
                return hardState is not null || reset is not null || cut is not null || gathering.Count > 0 || takenCount < taken.Count;
        }
    }

    public void Add(HardState? newHardState, IReadOnlyList<Entry> entries, long recordBytes)
    {
        lock (gate)
        {
            hardState = newHardState ?? hardState;
            for (var at = 0; at < entries.Count; at++)
                gathering.Add(entries[at]);
            Interlocked.Add(ref gatheringBytes, recordBytes);
        }
    }

    public void AddCut(LogIndex upTo)
    {
        lock (gate)
            cut = cut is { } earlier && earlier >= upTo ? earlier : upTo;
    }

    /// <summary>Drops queued entries and cuts; keeps a queued hard state.</summary>
    public void AddReset(LogPosition start, int epoch, IEnumerable<Segment> gone)
    {
        lock (gate)
        {
            reset = new QueuedReset(start, epoch, [.. reset?.Gone ?? [], .. gone]);
            cut = null;
            gathering.Clear();
            Interlocked.Exchange(ref gatheringBytes, 0);
        }
    }

    public HardState? TakeHardState()
    {
        lock (gate)
        {
            var value = hardState;
            hardState = null;
            return value;
        }
    }

    public LogIndex? TakeCut()
    {
        lock (gate)
        {
            var value = cut;
            cut = null;
            return value;
        }
    }

    public QueuedReset? TakeReset()
    {
        lock (gate)
        {
            if (reset is null)
                return null;
            var value = reset;
            reset = null;
            taken.Clear();
            takenCount = 0;
            Interlocked.Exchange(ref takenBytes, 0);
            return value;
        }
    }

    /// <summary>Returns the next entry without removing it. Entries queued after a reset follow only once the reset was taken.</summary>
    public bool TryPeek(out Entry entry)
    {
        if (takenCount == taken.Count)
        {
            taken.Clear();
            takenCount = 0;
            lock (gate)
            {
                if (reset is null)
                {
                    (gathering, taken) = (taken, gathering);
                    Interlocked.Exchange(ref takenBytes, Interlocked.Exchange(ref gatheringBytes, 0));
                }
            }
        }
        entry = takenCount < taken.Count ? taken[takenCount] : default;
        return takenCount < taken.Count;
    }

    public void RemovePeeked(int recordBytes)
    {
        takenCount++;
        Interlocked.Add(ref takenBytes, -recordBytes);
    }

    /// <param name="Epoch">The new <see cref="DurableLog.Epoch"/>.</param>
    /// <param name="Gone">The old segments, to be dropped when the reset is durable.</param>
    internal sealed record QueuedReset(LogPosition Start, int Epoch, IReadOnlyList<Segment> Gone);
}
