using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Lutra.Bench.Compare;

/// <summary>Starts either store with the same flags of etcd, and mutual TLS for clients and peers.</summary>
/// <param name="RoundTripMillis">The delay that a proxy adds between the nodes; 0 for no proxy.</param>
internal sealed record Deployment(int Nodes, int RoundTripMillis)
{
    private const string Host = "127.0.0.1";

    /// <summary>More flags for etcd.</summary>
    public string[] EtcdFlags { get; init; } = [];

    /// <summary>With TLS, etcd uses its faster gRPC server only if HTTP has a port of its own.</summary>
    public Task<ComparedCluster> StartEtcdAsync(string folder) => StartAsync(
        ComparedCluster.Etcd, folder, () => [$"--listen-client-http-urls=https://{Host}:{ChildProcess.FreePort()}", .. EtcdFlags]);

    public Task<ComparedCluster> StartLutraAsync(string lutra, string folder, params string[] more)
    {
        var (program, arguments) = ChildProcess.CommandLine(lutra, ["etcd", .. more]);
        return StartAsync(program, folder, () => arguments);
    }

    private static void WriteCertificates(string folder)
    {
        var (from, until) = (DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(30));
        using var authorityKey = RSA.Create(2048);
        var request = new CertificateRequest("CN=ca", authorityKey, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var authority = request.CreateSelfSigned(from, until);

        using var key = RSA.Create(2048);
        request = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var node = request.Create(authority, from, until, [1]);

        File.WriteAllText(Path.Combine(folder, "ca.crt"), authority.ExportCertificatePem());
        File.WriteAllText(Path.Combine(folder, "node.crt"), node.ExportCertificatePem());
        File.WriteAllText(Path.Combine(folder, "node.key"), key.ExportPkcs8PrivateKeyPem());
    }

    private async Task<ComparedCluster> StartAsync(string program, string folder, Func<string[]> firstArguments)
    {
        WriteCertificates(folder);
        var (ports, listened) = (FreePorts(), FreePorts());
        var advertised = RoundTripMillis == 0 ? listened : FreePorts();
        var links = string.Join(',', advertised.Zip(listened, (from, to) => $"{Host}:{from}={Host}:{to}"));
        var proxy = RoundTripMillis == 0 ? null : LoadGenerator.Start(links, $"-op=delay -rtt={RoundTripMillis}ms -max-time=15m");
        var members = string.Join(',', advertised.Select((port, at) => $"n{at}=https://{Host}:{port}"));
        string[] tls =
            [$"cert-file={folder}/node.crt", $"key-file={folder}/node.key", $"trusted-ca-file={folder}/ca.crt", "client-cert-auth"];
        ChildProcess[] processes = [.. ports.Select((port, at) => new ChildProcess(program,
        [
            .. firstArguments(), $"--name=n{at}", $"--data-dir={folder}/n{at}", "--log-level=error", "--quota-backend-bytes=17179869184",
            $"--listen-client-urls=https://{Host}:{port}", $"--advertise-client-urls=https://{Host}:{port}",
            $"--listen-peer-urls=https://{Host}:{listened[at]}", $"--initial-advertise-peer-urls=https://{Host}:{advertised[at]}",
            $"--initial-cluster={members}", .. tls.Select(flag => $"--{flag}"), .. tls.Select(flag => $"--peer-{flag}"),
        ]))];
        var cluster = new ComparedCluster(processes, ports) { TlsFolder = folder, Proxy = proxy };
        try
        {
            await LoadGenerator.RunAsync(cluster, "-op=wait -max-time=60s");
            return cluster;
        }
        catch
        {
            await Console.Error.WriteLineAsync(string.Join('\n', processes.SelectMany(process => process.Errors)));
            cluster.Dispose();
            throw;
        }
    }

    private int[] FreePorts() => [.. Enumerable.Range(0, Nodes).Select(_ => ChildProcess.FreePort())];
}
