using Lutra.Acceptance.Etcd.Starting;
using Lutra.Tls;
using Lutra.Tls.Tests;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>A real etcd that a test follows, kills and restores.</summary>
internal sealed class SourceEtcd : Store
{
    private readonly string program = ReferenceEtcd.Program;
    private readonly string[] peers;
    private readonly string[] options;

    private SourceEtcd(int members, bool hasTls, string[] options)
        : base(members)
    {
        peers = [.. Addresses.Select(_ => $"http://127.0.0.1:{LoopbackPorts.Next()}")];
        this.options = options;
        if (!hasTls)
            return;
        using var ca = new TestIssuer("source");
        using var certificate = ca.Issue("member", alias: "etcd");
        var files = TestIssuer.Save(certificate, Path.Combine(Folder, "member")) with { TrustedCaFile = Path.Combine(Folder, "ca.crt") };
        File.WriteAllText(files.TrustedCaFile, ca.Pem);
        Tls = new ClientTlsOptions { Files = files };
        this.options =
        [
            .. options, $"--cert-file={files.CertificateFile}", $"--key-file={files.KeyFile}", $"--trusted-ca-file={files.TrustedCaFile}",
            "--client-cert-auth",
        ];
        FollowOptions =
            [$"--follow-cacert={files.TrustedCaFile}", $"--follow-cert={files.CertificateFile}", $"--follow-key={files.KeyFile}"];
    }

    /// <summary>What a follower needs for TLS.</summary>
    public string[] FollowOptions { get; } = [];

    private string InitialCluster => string.Join(',', peers.Select((peer, at) => $"m{at}={peer}"));

    public static async Task<SourceEtcd> StartAsync(int members = 1, bool hasTls = false, params string[] options)
    {
        var etcd = new SourceEtcd(members, hasTls, options);
        try
        {
            etcd.StartAll();
            await etcd.ReadyAsync();
            return etcd;
        }
        catch
        {
            await etcd.DisposeAsync();
            throw;
        }
    }

    public async Task EnableAuthAsync()
    {
        await Client.Users.ChangeAsync(new AddUser("root", RootPassword));
        await Client.Users.ChangeAsync(new GrantRole("root", "root"));
        await Client.Users.ChangeAsync(new EnableAuth());
        HasAuth = true;
    }

    /// <summary>Whether the release is older than 3.<paramref name="minor"/>.</summary>
    public async Task<bool> IsBeforeAsync(int minor)
    {
        var status = await CallAsync("Maintenance/Status", new Pb.StatusRequest(), Pb.StatusResponse.Parser);
        return Version.Parse(status.Version.Split('-')[0]) < new Version(3, minor);
    }

    /// <summary>Returns the file.</summary>
    public async Task<string> SaveAsync()
    {
        Tools.Require("etcdctl");
        var file = Path.Combine(Folder, $"{await RevisionAsync()}.db");
        await new Etcdctl([Addresses[0]]).PrintAsync("snapshot", "save", file);
        return file;
    }

    /// <summary>Replaces the data of the only member, and leaves it stopped.</summary>
    /// <param name="token">Any but etcd-cluster gives the cluster another id.</param>
    public async Task RestoreAsync(string file, string token = "etcd-cluster")
    {
        KillAll();
        Directory.Delete(Data(0), recursive: true);
        await new Etcdctl([Addresses[0]]).PrintAsync(
            "snapshot", "restore", file, $"--data-dir={Data(0)}", "--name=m0", $"--initial-cluster={InitialCluster}",
            $"--initial-advertise-peer-urls={peers[0]}", $"--initial-cluster-token={token}");
    }

    /// <summary>Replaces the only member by an empty one with the same cluster id.</summary>
    public Task EmptyAsync()
    {
        KillAll();
        Directory.Delete(Data(0), recursive: true);
        StartAll();
        return ReadyAsync();
    }

    protected override string[] CommandOf(int member) =>
    [
        program, $"--name=m{member}", $"--data-dir={Data(member)}", "--log-level=error", "--logger=zap", "--bcrypt-cost=4",
        $"--listen-client-urls={Endpoints.Split(',')[member]}", $"--advertise-client-urls={Endpoints.Split(',')[member]}",
        $"--listen-peer-urls={peers[member]}", $"--initial-advertise-peer-urls={peers[member]}", $"--initial-cluster={InitialCluster}",
        .. options,
    ];

    private string Data(int member) => Path.Combine(Folder, $"m{member}");
}
