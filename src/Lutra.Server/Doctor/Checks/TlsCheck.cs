using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Protocol.Operators;
using Lutra.Server.Text;
using Lutra.Tls;

namespace Lutra.Server.Doctor.Checks;

/// <summary>
/// Finds peers that are not verified, and certificates and CAs that are weak, not valid or expire soon. Connections between peers outlive
/// their certificates, so nothing else shows this before a node restarts.
/// </summary>
internal static class TlsCheck
{
    private static readonly TimeSpan WarningWithin = TimeSpan.FromDays(30);
    private static readonly TimeSpan ProblemWithin = TimeSpan.FromDays(3);

    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        foreach (var node in cluster.Reports)
        {
            if (node.CleartextPeers)
            {
                yield return new Finding(
                    "cleartext_peers", node.Name, FindingLevel.Problem,
                    $"Node {node.Name} accepts peers without TLS.",
                    "Anyone who reaches its peer address can read and change all data. Once all nodes have a secret, "
                    + $"remove \"{PeerSecrets.Cleartext}\" from {cluster.Names[OptionTable.PeerSecret]}.")
                {
                    Cause = FindingCause.Choice,
                };
            }
            else if (node.OpenPeers is not null)
            {
                yield return OfOpenPeers(node, cluster.Names);
            }

            if (node.OldConnections > 0)
                yield return OfOldConnections(node);
            foreach (var fault in node.CertificateFaults)
            {
                yield return new Finding(
                    "certificate_files", node.Name, FindingLevel.Warning, $"Node {node.Name} cannot load its changed certificate files.",
                    $"{fault} It keeps using the previous ones, but would not start again. Correct the files.");
            }

            if (CertificatesOf(node).FirstOrDefault(ca => ca.HasSuccessor || ca.HasPredecessor) is { } rotated)
                yield return OfRotation(node, rotated);
            foreach (var finding in CertificatesOf(node).Select(certificate => Of(node, certificate)).OfType<Finding>())
                yield return finding;
            foreach (var weak in CertificatesOf(node).Where(certificate => certificate.Weakness is not null))
            {
                var name = NameOf(node, weak);
                yield return new Finding(
                    "weak_certificate", SubjectOf(node, weak), FindingLevel.Warning, $"{name} has {weak.Weakness}.",
                    $"Replace it. {CertificateStrength.Advice}")
                { Over = $"{name} was replaced.", Cause = FindingCause.Choice };
            }
        }
    }

    /// <summary>Each certificate once, even if it serves both clients and peers.</summary>
    public static IEnumerable<ReportedCertificate> CertificatesOf(MemberReport node) =>
        (node.Certificates ?? []).OrderBy(one => one.ForPeers).DistinctBy(one => (one.Kind, one.Subject, one.End, one.File, one.Revoked));

    /// <summary>Such as "The peer certificate of node 2".</summary>
    public static string NameOf(MemberReport node, ReportedCertificate certificate) => certificate.Kind switch
    {
        "own" => $"The {(certificate.ForPeers ? "peer " : "")}certificate of node {node.Name}",
        "intermediate" => $"The intermediate certificate {certificate.Subject} of node {node.Name}",
        _ => $"The CA certificate {certificate.Subject} of node {node.Name}",
    };

    // Peers connect in every state of a rotation, so nothing else shows that a node has missed a round.
    private static Finding OfRotation(MemberReport node, ReportedCertificate ca)
    {
        var (state, advice) = ca.HasSuccessor
            ? ("has a certificate of the old CA", "Give it the files of 'lutra init --rotate switch' before any node drops that CA.")
            : ("trusts the old CA", "Whoever has that CA's key has access until the node gets the files of 'lutra init --rotate finish'.");
        return new Finding("unfinished_rotation", node.Name, FindingLevel.Warning, $"Node {node.Name} still {state}.", advice)
        {
            Over = $"Node {node.Name} has only one CA for peers again.",
            Cause = FindingCause.Choice,
        };
    }

    private static Finding OfOldConnections(MemberReport node) => new(
        "old_connections", node.Name, FindingLevel.Warning,
        $"Node {node.Name} has {Figures.Count(node.OldConnections, "client connection")} from before its certificate changed to a new CA.",
        (node.OldConnectionHosts is { } hosts ? $"The clients are at {hosts}. " : "")
        + "One that lacks the new CA works only until it has to connect again. Give it that CA, and restart it.")
    {
        Over = $"All clients of node {node.Name} have connected under its new CA.",
        Cause = FindingCause.Choice,
    };

    private static Finding OfOpenPeers(MemberReport node, OptionNames names)
    {
        var secret = names == OptionNames.Etcd ? "" : $", or set {names[OptionTable.PeerSecret]} on all nodes";
        var certificates = $"Give the peers certificates of a CA of their own, and list only it in {names[OptionTable.PeerTrustedCaFile]}";
        var (code, fault, cure) = node.OpenPeers switch
        {
            OpenPeers.ClientCa => ("shared_peer_ca", "accepts the certificates of clients for peers",
                $"{certificates}, or list the peers' names in {names[OptionTable.PeerCertAllowedCn]}."),
            _ => ("unverified_peers", "does not verify its peers", $"{certificates}{secret}."),
        };
        return new Finding(
            code, node.Name, FindingLevel.Warning, $"Authentication is enabled, but node {node.Name} {fault}.",
            $"Whoever connects as a peer can join the cluster, and read and change all data without a user. {cure}")
        {
            Over = $"The peers of node {node.Name} no longer bypass authentication.",
            Cause = FindingCause.Choice,
        };
    }

    public static string SubjectOf(MemberReport node, ReportedCertificate certificate) =>
        $"{node.Name}/{(certificate.Kind != "own" ? certificate.Subject : certificate.ForPeers ? "peer" : "server")}";

    private static Finding? Of(MemberReport node, ReportedCertificate certificate)
    {
        // Tools renew a certificate when a half or a third of its lifetime is left.
        var (left, lifetime) = (certificate.End - node.Now, certificate.End - certificate.Start);
        var end = lifetime < WarningWithin ? Figures.Minute(certificate.End) : Figures.Date(certificate.End);
        var expiry = left > WarningWithin || left > lifetime / 5 ? null : $"{(left < TimeSpan.Zero ? "expired" : "expires")} on {end}";
        var (level, state) = certificate switch
        {
            { IsOtherCa: true } => (FindingLevel.Note, expiry),
            { Revoked: true } => (FindingLevel.Problem, "is revoked"),
            _ when certificate.Start > node.Now => (FindingLevel.Problem, $"is not valid before {Figures.Time(certificate.Start)}"),
            _ => (left < ProblemWithin && left < lifetime / 20 ? FindingLevel.Problem : FindingLevel.Warning, expiry),
        };
        var name = NameOf(node, certificate);
        var subject = SubjectOf(node, certificate);
        return state is null
            ? null
            : new Finding("certificate", subject, level, $"{name} {state}.", Advice(certificate)) { Over = $"{name} was renewed." };
    }

    private static string Advice(ReportedCertificate certificate)
    {
        if (certificate.Generated)
            return "Restart the node, which then generates a new certificate.";
        var file = certificate.File ?? "the certificate file";
        var cure = certificate.IsOtherCa ? $"If no certificate in use depends on it, remove it from {file}; otherwise add its successor."
            : certificate.Kind == "ca" ? $"Add a new CA to {file} on all nodes, then replace the certificates that the old one has issued."
            : $"Replace {file}.";
        var effect = certificate is { ForPeers: true, IsOtherCa: false } ? "Nodes cannot connect again without a valid one. " : "";
        return $"{effect}{cure} The node reloads it without a restart.";
    }
}
