using Lutra.Keyspace.Model;
using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds revisions that some clients cannot represent.</summary>
internal static class RevisionCheck
{
    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        if (cluster.Own.Revision < RevisionClock.RoundedByLua)
            yield break;
        yield return new Finding(
            "long_revisions", null, FindingLevel.Note, "Revisions have more than 14 digits.",
            "Clients in Lua, such as APISIX and lua-resty-etcd, round them: their compares fail, and their watches miss changes. "
            + "A restore never lowers revisions. If you have such clients, move the keys to a new cluster with 'lutra export' and "
            + "'lutra import', and restart the clients.");
    }
}
