using System.Runtime.InteropServices;

namespace Lutra.Keyspace.Reads;

/// <summary>A set of leases in 8 bytes each, because one deletion can touch every lease of the store.</summary>
internal sealed class LeaseSet
{
    private const int IdleCapacity = 256;

    private long[] leases = new long[IdleCapacity];
    private int count;

    // In descending order of their table keys, and without duplicates.
    private bool isSorted = true;

    public bool IsEmpty => count == 0;

    public void Add(long lease)
    {
        if (count > 0 && leases[count - 1] == lease)
            return;
        if (count == leases.Length)
        {
            Sort();
            Array.Resize(ref leases, Math.Max(leases.Length, count + (count / 2)));
        }

        leases[count++] = lease;
        isSorted = false;
    }

    /// <summary>Removes the lease that comes first in the tables, where negative numbers come last.</summary>
    public long RemoveFirst()
    {
        if (!isSorted)
            Sort();
        return leases[--count];
    }

    public void Clear()
    {
        count = 0;
        if (leases.Length > IdleCapacity)
            leases = new long[IdleCapacity];
    }

    private void Sort()
    {
        var all = leases.AsSpan(0, count);
        MemoryMarshal.Cast<long, ulong>(all).Sort();
        all.Reverse();
        (count, isSorted) = (0, true);
        foreach (var lease in all)
        {
            if (count == 0 || leases[count - 1] != lease)
                leases[count++] = lease;
        }
    }
}
