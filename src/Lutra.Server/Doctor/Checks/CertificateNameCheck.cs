using Lutra.Node.Model.Options;
using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>
/// Finds certificates that lack the host that their node advertises. Open connections keep working, so the fault shows only later. It is
/// no more than a warning, because the clients of a node behind a proxy or a service use another name.
/// </summary>
internal static class CertificateNameCheck
{
    public static IEnumerable<Finding> Of(ClusterView cluster) =>
        from node in cluster.Reports
        from certificate in node.Certificates ?? []
        where certificate.MissingHost is not null
        let name = TlsCheck.NameOf(node, certificate)
        let callers = certificate.ForPeers ? "Peers" : "Clients that use this name"
        let option = cluster.Names[certificate.ForPeers ? OptionTable.PeerAddr : OptionTable.Addr]
        select new Finding(
            "certificate_name", TlsCheck.SubjectOf(node, certificate), FindingLevel.Warning,
            $"{name} does not cover {certificate.MissingHost}, which the node advertises.",
            $"{callers} cannot make new connections. Replace {certificate.File ?? "the certificate file"} with a certificate that has "
            + $"the name, which needs no restart, or advertise one of its names with {option}.")
        {
            Over = $"{name} covers the node's address.",
            Cause = certificate.ForPeers ? FindingCause.Fault : FindingCause.Choice,
        };
}
