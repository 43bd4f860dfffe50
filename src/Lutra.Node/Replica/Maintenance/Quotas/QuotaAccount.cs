using System.Text;
using Lutra.Keyspace.Auth;
using Lutra.Raft;

namespace Lutra.Node.Maintenance;

/// <summary>What a node knows of the space that one quota's prefix takes. Loop only.</summary>
internal sealed class QuotaAccount(PrefixQuota quota)
{
    public byte[] Prefix { get; } = Encoding.UTF8.GetBytes(quota.Prefix);

    public PrefixQuota Quota { get; set; } = quota;

    /// <summary>Null before the first one.</summary>
    public QuotaEstimate? Estimate { get; set; }

    /// <summary>The puts that this leader has accepted and the estimate may lack, counted as if all their keys were new.</summary>
    public long AcceptedBytes { get; set; }

    /// <summary>A write waits for the next estimate.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>An upper bound, since it ignores deletes and overwrites.</summary>
    public long BytesMax => (Estimate?.Bytes ?? 0) + AcceptedBytes;
}

/// <param name="LedTerm">The term in which the node led; null if it did not.</param>
internal sealed record QuotaEstimate(long Bytes, Term? LedTerm, Revision Revision, long AtMillis);
