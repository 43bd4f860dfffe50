using Lutra.Keyspace.Model;

namespace Lutra.Node.Model.Reports;

/// <param name="UsedBytes">The live bytes under the quota's prefix, as this node last estimated them.</param>
internal sealed record QuotaUse(PrefixQuota Quota, long UsedBytes)
{
    public bool IsFull => UsedBytes >= Quota.Bytes;
}
