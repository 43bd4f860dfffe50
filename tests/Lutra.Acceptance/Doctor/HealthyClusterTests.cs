using Lutra.Tls;

namespace Lutra.Acceptance.Doctor;

/// <summary>The doctor reports nothing about a busy, healthy cluster, however it was started.</summary>
public sealed class HealthyClusterTests
{
    private const int Writers = 48;

    public enum Layout
    {
        SharedPort,
        PeerPort,
        PeerSecret,
        Certificates,
        CertificatesAndPeerPort,
        GeneratedCertificates,
        EtcdWithoutClientCertificates,
    }

    public static TheoryData<Layout> Layouts =>
        [.. Tier.Pick([Layout.CertificatesAndPeerPort, Layout.EtcdWithoutClientCertificates], full: Enum.GetValues<Layout>())];

    [Theory]
    [MemberData(nameof(Layouts))]
    public async Task Under_load_no_run_reports_anything(Layout layout)
    {
        await using var cluster = new DoctorCluster();
        await ArrangeAsync(cluster, layout);
        await cluster.StartAllAsync(ClusterOptions.StableLeader);

        using var done = new CancellationTokenSource();
        var writes = 0;
        var load = Task.WhenAll(Enumerable.Range(0, Writers).Select(at => WriteAsync(cluster.Client((at % 3) + 1), $"key{at}")));
        try
        {
            for (var run = 0; run < Tier.Pick(20, full: 200); run++)
            {
                var before = Volatile.Read(ref writes);
                await Poll.UntilAsync(() => Volatile.Read(ref writes) >= before + Writers || load.IsCompleted);
                Assert.Equal("", string.Join('\n', (await cluster.FindingsAsync(at: (run % 3) + 1)).AsEnumerable()));
            }
        }
        finally
        {
            await done.CancelAsync();
            await load;
        }

        async Task WriteAsync(ILutraClient client, string key)
        {
            while (!done.IsCancellationRequested)
            {
                await client.PutAsync(key, "value");
                await client.GetAsync(key);
                Interlocked.Increment(ref writes);
            }
        }
    }

    private static async Task ArrangeAsync(DoctorCluster cluster, Layout layout)
    {
        if (layout is Layout.PeerPort or Layout.CertificatesAndPeerPort)
            cluster.SeparatePeerPorts();
        switch (layout)
        {
            case Layout.PeerSecret:
                cluster.AddOptions(_ => ["--peer-secret=Zq3vT8mKx1LpR7wYc5NbH2dGf9JsA4eU6oXiV0tM"]);
                break;
            case Layout.Certificates or Layout.CertificatesAndPeerPort:
                var files = cluster.PathOf("tls");
                await LutraProcess.SucceedAsync(
                    [.. LutraProcess.Program, "cert", "init", "1=127.0.0.1", "2=127.0.0.1", "3=127.0.0.1", $"--dir={files}"]);
                cluster.Tls = new() { Files = new($"{files}/client.crt", $"{files}/client.key", $"{files}/ca.crt") };
                cluster.AddOptions(node => [$"--config={files}/{node}.conf"]);
                break;
            case Layout.GeneratedCertificates:
                cluster.Tls = new() { SkipVerification = true };
                cluster.AddOptions(_ => ["--auto-tls=true"]);
                break;
            case Layout.EtcdWithoutClientCertificates:
                using (var ca = CertificateAuthority.Create("ca", DateTimeOffset.UtcNow, TimeSpan.FromDays(100)))
                    TestCertificates.Issue(ca, cluster.PathOf("node"), days: 100);
                cluster.Tls = new() { Files = new(null, null, cluster.PathOf("node.ca")) };
                cluster.CommandOf = node => EtcdCommand(cluster, node);
                break;
        }
    }

    private static string[] EtcdCommand(DoctorCluster cluster, int node)
    {
        var (client, peer, files) = (cluster.Url(node), $"https://{cluster.PeerAddress(node)}", cluster.PathOf("node"));
        return
        [
            "etcd", $"--name=m{node}", $"--data-dir={cluster.DirectoryOf(node)}",
            $"--listen-client-urls=https://{client.Authority}", $"--advertise-client-urls=https://{client.Authority}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}",
            $"--initial-cluster={string.Join(',', cluster.Nodes.Select(one => $"m{one}=https://{cluster.PeerAddress(one)}"))}",
            $"--cert-file={files}.crt", $"--key-file={files}.key",
            $"--peer-cert-file={files}.crt", $"--peer-key-file={files}.key", $"--peer-trusted-ca-file={files}.ca",
        ];
    }
}
