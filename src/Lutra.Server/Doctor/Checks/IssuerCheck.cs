using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds issuers whose keys a node cannot read. Workloads notice that only at the next rotation.</summary>
internal static class IssuerCheck
{
    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        foreach (var node in cluster.Reports)
        {
            foreach (var issuer in node.FailingIssuers)
            {
                var (level, effect) = issuer.Keys > 0
                    ? (FindingLevel.Warning, "It accepts the keys that it knows, and would miss a rotation.")
                    : (FindingLevel.Problem, "It refuses all tokens of this issuer.");
                yield return new Finding(
                    "issuer_keys", $"{node.Name}/{issuer.Name}", level,
                    $"Node {node.Name} cannot refresh the keys of the issuer {issuer.Name}.",
                    $"{effect} Check the issuer, and its settings in 'lutra auth export'. {issuer.Fault}".TrimEnd())
                {
                    Over = $"Node {node.Name} no longer fails to refresh the keys of the issuer {issuer.Name}.",
                };
            }
        }
    }
}
