using Lutra.Node.Model.Reports;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd;

/// <summary>Folds the cluster's 128-bit id into the 64 bits that etcd's clients expect. Never 0.</summary>
internal static class EtcdIds
{
    public static ulong ClusterOf(UInt128 cluster)
    {
        var folded = (ulong)(cluster >> 64) ^ (ulong)cluster;
        return folded == 0 ? 1 : folded;
    }

    public static ReplyHeader Header(NodeStanding standing, Revision revision) =>
        new(ClusterOf(standing.Cluster), standing.Member, revision.Value, standing.Term);
}
