using System.Security.Cryptography;
using Lutra.Cli.Output;
using Lutra.Hosting;
using Lutra.Tls;

namespace Lutra.Cli.Certificates;

internal sealed class CertificateFolder(string folder, DateTimeOffset now, TimeSpan validity, TimeSpan caValidity)
{
    private const string ClientCa = "ca";
    private const string PeerCa = "peer-ca";

    private static readonly string[] Loopback = ["localhost", "127.0.0.1", "::1"];

    public void Write(IReadOnlyList<(string Id, string[] Hosts)> nodes, IReadOnlyList<string> clients)
    {
        ProtectAuthorities([.. nodes.Select(node => node.Id), .. clients]);
        Directory.CreateDirectory(folder);
        using var ca = Authority(ClientCa, "Lutra CA");
        using var peerCa = Authority(PeerCa, "Lutra peer CA");
        foreach (var (id, hosts) in nodes)
        {
            string[] covered = [.. hosts.Concat(Loopback).Distinct(StringComparer.OrdinalIgnoreCase)];
            Save($"{id}", ca.Issue(id, covered, isServer: true, isClient: false, now, validity));
            Save($"{id}-peer", peerCa.Issue(id, covered, isServer: true, isClient: true, now, validity));
            Print($"{id}.conf", Settings(id));
        }

        foreach (var client in clients)
            Save(client, ca.Issue(client, [], isServer: false, isClient: true, now, validity));
        var address = new HostAndPort(nodes[0].Hosts[0].Replace("*", "HOST", StringComparison.Ordinal), 2379).ToString();
        var listen = HostRules.FaultOfListening(address) is null ? "" : " --listen 0.0.0.0:2379";
        Console.Out.WriteLine();
        Console.Out.WriteLine($"A node:    lutra serve --config {Path.Combine(folder, $"{nodes[0].Id}.conf")} --addr {address}{listen} --peers ...");
        Console.Out.WriteLine($"A client:  lutra get KEY --server https://{address} --cacert {In("ca.crt")} --cert {In($"{clients[0]}.crt")} --key {In($"{clients[0]}.key")}");
        Console.Out.WriteLine($"{In("ca.key")} and {In("peer-ca.key")} can sign more certificates. Do not copy them to the nodes.");
    }

    /// <summary>Refuses to overwrite a file of a CA, because running nodes and their clients would not trust the new certificates.</summary>
    private void ProtectAuthorities(string[] names)
    {
        foreach (var authority in new[] { ClientCa, PeerCa })
        {
            if (names.Contains(authority, StringComparer.OrdinalIgnoreCase))
                throw new IOException($"A node or client named {authority} would overwrite the files of the CA. Choose another name.");
            string[] files = [In($"{authority}.crt"), In($"{authority}.key")];
            if (Array.FindAll(files, file => !File.Exists(file)) is [var missing])
                throw new IOException($"{missing} is missing. Put it back to keep the existing CA, or use another --dir to create a new one.");
        }
    }

    private CertificateAuthority Authority(string name, string title)
    {
        if (File.Exists(In($"{name}.crt")))
            return Read(In($"{name}.crt"), In($"{name}.key"));
        var made = CertificateAuthority.Create(title, now, caValidity);
        Save(name, (made.CertificatePem, made.KeyPem));
        return made;
    }

    private static CertificateAuthority Read(string certificate, string key)
    {
        try
        {
            return CertificateAuthority.Read(PemText.Read(certificate, PemText.Certificate), PemText.Read(key, PemText.PrivateKey));
        }
        catch (Exception fault) when (fault is ArgumentException or CryptographicException)
        {
            throw new IOException($"{certificate} and {key} are not a valid CA certificate and key: {fault.Message}", fault);
        }
    }

    private void Save(string name, (string Certificate, string Key) pair)
    {
        OutputFile.WriteText(In($"{name}.key"), pair.Key, isSecret: true);
        Print($"{name}.crt", pair.Certificate);
    }

    private void Print(string name, string text)
    {
        OutputFile.WriteText(In(name), text, isSecret: false);
        Console.Out.WriteLine(In(name));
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
