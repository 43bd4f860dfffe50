using Lutra.Abstractions;
using Lutra.Cli.Output;
using Lutra.Hosting;

namespace Lutra.Cli.Commands.Certificates;

internal sealed record CertifiedNode(string Id, string[] Hosts);

/// <summary>
/// The directory of <c>lutra cert init</c>. Nodes may run from it, so a second run replaces only the certificates that it was asked for,
/// and no settings.
/// </summary>
internal sealed class CertificateFolder(string folder, Issuer issuer)
{
    private const string DefaultClient = "client";
    private const string PeerSuffix = "-peer";

    /// <summary>If nothing is named, all nodes are renewed. A new directory without named nodes is for localhost.</summary>
    public void Write(IReadOnlyList<CertifiedNode> nodes, IReadOnlyList<string> clients)
    {
        var existing = ReadNodes();
        if (nodes.Count == 0 && (clients.Count == 0 || !File.Exists(In("ca.crt"))))
            nodes = existing.Length > 0 ? existing : [new("1", ["localhost"])];

        // A command that names all nodes is the one that made the directory, and renews all that it made.
        var namesAll = existing.All(old => nodes.Any(node => node.Id == old.Id));
        if (clients.Count == 0 && (namesAll || !File.Exists(In($"{DefaultClient}.crt"))))
            clients = [DefaultClient];

        issuer.Authorities.Check(mustExist: false, "use another --dir to create a new one");
        RefuseClashes([.. nodes.SelectMany(node => (string[])[node.Id, node.Id + PeerSuffix])], clients);
        Directory.CreateDirectory(folder);
        foreach (var node in nodes)
            WriteNode(node);
        foreach (var client in clients)
        {
            issuer.IssueClient(client, In(client));
            Report(In($"{client}.crt"));
        }

        if (nodes.Count > 0)
            ReportOtherClients(clients);
        foreach (var note in issuer.Notes())
            Console.Out.WriteLine(note);
        if (issuer.Authorities.AreNew)
            Console.Out.WriteLine($"The CAs are new, so these files are for a new cluster. For a running one, see {Manual.ReplacingCa}");
        Advise(nodes.Count > 0 ? nodes[0] : null, clients.Count > 0 ? clients[0] : DefaultClient);
    }

    private CertifiedNode[] ReadNodes() => !Directory.Exists(folder) ? [] :
    [
        .. from file in Directory.GetFiles(folder, $"*{PeerSuffix}.crt").Order(StringComparer.Ordinal)
           let id = Path.GetFileNameWithoutExtension(file)[..^PeerSuffix.Length]
           let hosts = HostNames.OfNode(In($"{id}.crt"), file) ?? HostNames.In(file)
           where hosts is [_, ..]
           select new CertifiedNode(id, hosts),
    ];

    /// <summary>CAs, nodes and clients share the directory, and none may take the file of another.</summary>
    private void RefuseClashes(string[] ofNodes, IReadOnlyList<string> clients)
    {
        var ofAuthorities = issuer.Authorities.HasCompanyCa ? [.. Authorities.Own, Authorities.ServerCa] : Authorities.Own;
        if (ofNodes.Concat(clients).Intersect(ofAuthorities, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } authority)
            throw new IOException($"A node or client named {authority} would overwrite the files of the CA. Choose another name.");
        if (clients.FirstOrDefault(name => ofNodes.Contains(name) || HostNames.In(In($"{name}.crt")) is [_, ..]) is { } client)
            throw new IOException($"A client named {client} would overwrite the certificate of a node. Choose another name.");
        if (ofNodes.FirstOrDefault(name => HostNames.In(In($"{name}.crt")) is []) is { } node)
            throw new IOException($"The node would overwrite {In($"{node}.crt")}, the certificate of a client. Choose another name.");
    }

    private void Report(string certificate)
    {
        if (!issuer.Kept.Contains(certificate))
            Console.Out.WriteLine(certificate);
    }

    private void ReportOtherClients(IReadOnlyList<string> renewed)
    {
        foreach (var file in Directory.GetFiles(folder, "*.crt").Order(StringComparer.Ordinal))
        {
            var name = Path.GetFileNameWithoutExtension(file);
            using var certificate = CertificateFile.Leaf(file);
            if (certificate?.Subject == $"CN={name}" && HostNames.In(file) is [] && !renewed.Contains(name))
                Console.Out.WriteLine($"{file} was kept. It {CertificateFile.Expiry(certificate)}. To renew it, add --client {name}.");
        }
    }

    private void WriteNode(CertifiedNode node)
    {
        issuer.IssueNode(node.Id, node.Hosts, In(node.Id), In(node.Id + PeerSuffix));
        issuer.CheckKept(In($"{node.Id}.crt"), node.Hosts);
        Report(In($"{node.Id}.crt"));
        Report(In($"{node.Id}{PeerSuffix}.crt"));
        var settings = In($"{node.Id}.conf");
        if (File.Exists(settings))
        {
            Console.Out.WriteLine($"{settings} was kept. If the directory has moved, correct its paths, or delete it and run this again.");
            return;
        }

        OutputFile.WriteText(settings, Settings(node.Id), isSecret: false);
        Console.Out.WriteLine(settings);
    }

    private void Advise(CertifiedNode? node, string client)
    {
        var address = new HostAndPort(node?.Hosts[0].Replace("*", "HOST", StringComparison.Ordinal) ?? "HOST", 2379).ToString();
        var listen = HostRules.FaultOfListening(address) is null ? "" : " --listen 0.0.0.0:2379";
        Console.Out.WriteLine();
        if (node is not null)
            Console.Out.WriteLine($"A node:    lutra serve --config {In($"{node.Id}.conf")} --addr {address}{listen} --peers ...");
        Console.Out.WriteLine($"A client:  lutra get KEY --server https://{address} --cacert {issuer.Authorities.TrustedByClients} "
            + $"--cert {In($"{client}.crt")} --key {In($"{client}.key")}");
        Console.Out.WriteLine($"The keys of the CAs, such as {In("ca.key")}, can sign more certificates. Do not copy them to the nodes.");
    }

    private string Settings(string id) => $"""
        # For: lutra serve --config {In($"{id}.conf")}
        id = {id}
        cert-file = {Full($"{id}.crt")}
        key-file = {Full($"{id}.key")}
        trusted-ca-file = {Full("ca.crt")}
        client-cert-auth = true
        peer-cert-file = {Full($"{id}-peer.crt")}
        peer-key-file = {Full($"{id}-peer.key")}
        peer-trusted-ca-file = {Full("peer-ca.crt")}

        """;

    private string In(string name) => Path.Combine(folder, name);

    private string Full(string name) => Path.GetFullPath(In(name));
}
