using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Model;
using Lutra.Raft;
using Lutra.Storage.Measures;

namespace Lutra.Node.Replica.Maintenance.Quotas;

/// <summary>What a node knows of the space that one quota's prefix takes. A state transfer replaces it. Loop only.</summary>
internal sealed class QuotaAccount(CountedPrefix prefix, LockAllowance allowance)
{
    public PrefixQuota Quota { get; set; } = prefix.Quota;

    public Counter Written { get; } = prefix.Written;

    public LockAllowance Allowance => allowance;

    /// <summary>Null before the first one.</summary>
    public QuotaEstimate? Estimate { get; set; }

    /// <summary>Stands in for the first estimate. The prefix takes at most this plus <see cref="Written"/>.</summary>
    public long InitialBytesMax { get; set; }

    /// <summary>The puts that this leader has accepted and the estimate may lack, counted as if all their keys were new.</summary>
    public long AcceptedBytes { get; set; }

    /// <summary>A write waits for the next estimate.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>What the node has applied since the estimate, whichever leader accepted it.</summary>
    public long AppliedBytes => Written.Value - (Estimate?.WrittenBytes ?? 0);

    public bool IsChanged => AppliedBytes + AcceptedBytes > 0;
}

/// <param name="WrittenBytes">The part of <see cref="QuotaAccount.Written"/> that it covers.</param>
/// <param name="LedTerm">The term in which the node led; null if it did not.</param>
internal sealed record QuotaEstimate(long Bytes, long WrittenBytes, Term? LedTerm, Revision Revision, long AtMillis);
