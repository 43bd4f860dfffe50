using Lutra.Keyspace.Layout;

namespace Lutra.Keyspace.Reads;

/// <summary>
/// Keeps merges from dropping the versions that unfinished reads need after a compaction. A read that pauses therefore holds disk space, but
/// no memtable or table. Thread-safe.
/// </summary>
internal sealed class HeldHistory
{
    /// <summary>How long a read may hold compacted versions, by the time in the log.</summary>
    public const long HoldMillisMax = 5 * 60 * 1000;

    private readonly Lock gate = new();
    private readonly Queue<(Floor Floor, long CompactedAtMillis)> older = new();
    private Floor current = new(long.MaxValue, installations: 0, clearedAt: 0);
    private long keptFloor = long.MaxValue;

    /// <summary>The highest compacted revision that a merge may act on.</summary>
    public long FloorMax
    {
        get
        {
            lock (gate)
                return Math.Min(keptFloor, older.TryPeek(out var oldest) ? oldest.Floor.Revision : current.Revision);
        }
    }

    /// <summary>After <see cref="KeepForever"/>: the revision from which no change is missing.</summary>
    public long KeptFloor
    {
        get
        {
            lock (gate)
                return keptFloor;
        }
    }

    /// <summary>Keeps merges from acting on any later compaction, and returns the compacted revision.</summary>
    public long KeepForever()
    {
        lock (gate)
            return keptFloor = current.Revision;
    }

    /// <param name="floor">One that is held already; null for the newest.</param>
    public Floor Hold(Floor? floor = null)
    {
        lock (gate)
        {
            floor ??= current;
            floor.Readers++;
            return floor;
        }
    }

    /// <returns>Whether merges may now drop more.</returns>
    public bool Release(Floor floor)
    {
        lock (gate)
        {
            floor.Readers--;
            return Trim(expiredBeforeMillis: long.MinValue);
        }
    }

    /// <summary>Ends all holds, because the next state has a higher compacted revision and lacks changes before it.</summary>
    public void ExpireAll()
    {
        lock (gate)
        {
            current.HasExpired = true;
            Trim(expiredBeforeMillis: long.MaxValue);
        }
    }

    /// <summary>Ends the holds on compacted versions that no read has used since the previous call.</summary>
    public void ExpireIdle()
    {
        lock (gate)
        {
            while (older.TryPeek(out var oldest) && (oldest.Floor.Readers == 0 || !oldest.Floor.WasUsed))
                older.Dequeue().Floor.HasExpired = true;
            foreach (var (floor, _) in older)
                floor.WasUsed = false;
        }
    }

    /// <summary>Called after each state has been published.</summary>
    /// <param name="installations">See <see cref="Floor.Installations"/>.</param>
    /// <returns>Whether merges may now drop more.</returns>
    public bool Published(in StateRecord state, int installations)
    {
        lock (gate)
        {
            if (state.ClearedAt != current.ClearedAt)
                ExpireAll();
            if (current.HasExpired && keptFloor != long.MaxValue)
                keptFloor = state.Floor;
            if (current.HasExpired || state.Floor != current.Revision || installations != current.Installations)
            {
                older.Enqueue((current, current.HasExpired ? long.MinValue : state.TimeMillis));
                current = new Floor(state.Floor, installations, state.ClearedAt);
            }

            return Trim(state.TimeMillis - HoldMillisMax);
        }
    }

    private bool Trim(long expiredBeforeMillis)
    {
        var before = older.Count;
        while (older.TryPeek(out var oldest) && (oldest.Floor.Readers == 0 || oldest.CompactedAtMillis < expiredBeforeMillis))
            older.Dequeue().Floor.HasExpired = true;
        return older.Count < before;
    }

    /// <summary>A compacted revision, and the reads that began while it was the newest.</summary>
    public sealed class Floor(long revision, int installations, ulong clearedAt)
    {
        public long Revision => revision;

        /// <summary>Identifies the tables in which it is the compacted revision. Tables that are installed later may have a higher one.</summary>
        public int Installations => installations;

        /// <inheritdoc cref="StateRecord.ClearedAt"/>
        public ulong ClearedAt => clearedAt;

        public int Readers { get; set; }

        /// <summary>A read has gone on since the last <see cref="ExpireIdle"/>.</summary>
        public bool WasUsed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = true;

        public bool HasExpired { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
    }
}
