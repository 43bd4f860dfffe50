using Lutra.Storage.Measures;

namespace Lutra.Keyspace.Model;

/// <summary>Operations since the store was opened, counted like etcd does. Thread-safe; nothing that is applied depends on them.</summary>
internal sealed class KeyspaceMeasures
{
    /// <summary>Includes puts in transactions; the other counters likewise.</summary>
    public Counter Puts { get; } = new();

    /// <summary>Delete requests, and keys that were deleted with their lease.</summary>
    public Counter Deletes { get; } = new();

    public Counter Ranges { get; } = new();

    /// <summary>Requests with more than one operation.</summary>
    public Counter Transactions { get; } = new();

    public Counter LeasesGranted { get; } = new();

    /// <summary>By request, by expiry, or with their last key.</summary>
    public Counter LeasesRevoked { get; } = new();

    /// <summary>Leaves out the key <c>health</c>, which the probes of Lutra and of etcd's tools read.</summary>
    internal Counter ReadsWithoutProbes { get; } = new();

    internal void Did(int puts, int deletes, int ranges)
    {
        // Usually only one of them is not 0.
        if (puts > 0)
            Puts.Add(puts);
        if (deletes > 0)
            Deletes.Add(deletes);
        if (ranges > 0)
            Ranges.Add(ranges);
        if (puts + deletes + ranges > 1)
            Transactions.Add();
    }
}
