using Lutra.Acceptance.Etcd.Starting;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd;

/// <summary>A real etcd that a test follows, saves and restores.</summary>
internal sealed class RealEtcd(ClusterOptions options) : Store(options with
{
    NameOf = member => $"m{member}",
    More = ["--log-level=error", "--logger=zap", "--bcrypt-cost=4", .. options.More],
})
{
    /// <summary>What a standby needs for TLS.</summary>
    public string[] FollowOptions => Tls?.Files is { } files
        ? [$"--follow-cacert={files.TrustedCaFile}", $"--follow-cert={files.CertificateFile}", $"--follow-key={files.KeyFile}"]
        : [];

    public Etcdctl Etcdctl => new([Address(0)]);

    /// <summary>Starts the <see cref="ReferenceEtcd"/>.</summary>
    public static Task<RealEtcd> StartAsync(int members = 1, bool hasTls = false, params string[] options) => new RealEtcd(
        ClusterOptions.Etcd(members, ReferenceEtcd.Program) with { Tls = hasTls ? MutualTls.Clients : MutualTls.None, More = options })
        .StartedAsync();

    /// <summary>Starts one member of the release that etcdctl belongs to, empty or from a snapshot.</summary>
    public static Task<RealEtcd> StartInstalledAsync(string? snapshot = null)
    {
        Tools.Require("etcd");
        Tools.Require("etcdctl");
        return new RealEtcd(ClusterOptions.Etcd(1, "etcd")).StartedAsync(snapshot is null ? null : etcd => etcd.RestoreAsync(snapshot));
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
        var status = await CallAsync("Maintenance/Status", new V3.StatusRequest(), V3.StatusResponse.Parser);
        return Version.Parse(status.Version.Split('-')[0]) < new Version(3, minor);
    }

    /// <summary>Returns the file.</summary>
    public async Task<string> SaveAsync()
    {
        Tools.Require("etcdctl");
        var file = Path.Combine(Folder, $"{await RevisionAsync()}.db");
        await Etcdctl.PrintAsync("snapshot", "save", file);
        return file;
    }

    /// <summary>Replaces the data of the only member, and leaves it stopped.</summary>
    /// <param name="token">Any but etcd-cluster gives the cluster another id.</param>
    public async Task RestoreAsync(string file, string token = "etcd-cluster")
    {
        Destroy();
        await Etcdctl.PrintAsync(
            "snapshot", "restore", file, $"--data-dir={DataDirectory(0)}", "--name=m0", Peers,
            $"--initial-advertise-peer-urls=http://{PeerAddress(0)}", $"--initial-cluster-token={token}");
    }

    /// <summary>Replaces the only member by an empty one with the same cluster id.</summary>
    public Task EmptyAsync()
    {
        Destroy();
        StartAll();
        return ReadyAsync();
    }

    private void Destroy()
    {
        KillAll();
        if (Directory.Exists(DataDirectory(0)))
            Directory.Delete(DataDirectory(0), recursive: true);
    }
}
