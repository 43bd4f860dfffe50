using Lutra.Cli.Commands.Certificates;
using Lutra.Tls;

namespace Lutra.Cli.Tests;

/// <summary>The files of <c>lutra init --rotate</c>. <c>ClusterLifeTests</c> gives them to a running cluster.</summary>
public sealed class RotationTests : IAsyncLifetime
{
    private static readonly string[] Rounds = ["begin", "switch", "finish"];

    private readonly ClusterDirectory cluster = new();

    public async ValueTask InitializeAsync() => await cluster.InitAsync("db1,lutra.example", "db2", "--days=90");

    public ValueTask DisposeAsync()
    {
        cluster.Dispose();
        return default;
    }

    [Fact]
    public async Task Each_round_works_with_the_one_before_and_the_last_trusts_nothing_old()
    {
        var settings = cluster.Contents().Where(file => file.Name.EndsWith(".conf", StringComparison.Ordinal)).ToHashSet();
        var oldPassword = await File.ReadAllTextAsync(cluster.In("root-password"));
        KeepOnlyMachines();
        List<LoadedCredentials> peers = [Load("peer", "peer-ca")];
        List<LoadedCredentials> servers = [Load("server", "ca")];

        foreach (var round in (string[])["begin", "begin", "switch", "switch", "finish"])
        {
            await cluster.InitAsync("--rotate", round);
            peers.Add(Load("peer", "peer-ca"));
            servers.Add(Load("server", "ca"));
        }

        foreach (var states in (List<LoadedCredentials>[])[peers, servers])
        {
            Assert.All(states.Zip(states.Skip(1)), pair => Assert.True(Trusts(pair.First, pair.Second) && Trusts(pair.Second, pair.First)));
            Assert.True(Trusts(states[1], states[^1]), "A repeated round made other CAs.");
            Assert.False(Trusts(states[^1], states[0]));
        }

        Assert.Subset(cluster.Contents().ToHashSet(), settings);
        Assert.Equal(oldPassword, await File.ReadAllTextAsync(cluster.In("old-root-password")));
        Assert.NotEqual(oldPassword, await File.ReadAllTextAsync(cluster.In("db2/credentials/root-password")));
        Assert.Contains("*", File.ReadLines(cluster.In(".gitignore")));
        await cluster.InitAsync();
        Assert.True(Trusts(peers[^1], Load("peer", "peer-ca")));
        Assert.Contains("lutra.example", HostNames.In(cluster.In("db1/credentials/server.crt"))!);
        Assert.InRange((cluster.Certificate("db1/credentials/server.crt").NotAfter.ToUniversalTime() - DateTime.UtcNow).TotalDays, 89, 91);
    }

    [Fact]
    public async Task The_first_round_has_the_new_password_and_the_others_keep_it()
    {
        var leaked = await File.ReadAllTextAsync(cluster.In("root-password"));
        KeepOnlyMachines();
        HashSet<string> passwords = [];
        foreach (var round in (string[])["begin", "begin", "switch", "finish"])
        {
            await cluster.InitAsync("--rotate", round);
            passwords.Add(await File.ReadAllTextAsync(cluster.In("db1/credentials/root-password")));
        }

        Assert.NotEqual(leaked, Assert.Single(passwords));
    }

    [Fact]
    public async Task The_directory_that_is_copied_is_open_to_the_service_whatever_mode_it_was_fetched_with()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no modes.");
        if (OperatingSystem.IsWindows())
            return;
        KeepOnlyMachines();
        File.SetUnixFileMode(cluster.In("db1/credentials"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await cluster.InitAsync("--rotate", "begin");
        Assert.True(File.GetUnixFileMode(cluster.In("db1/credentials")).HasFlag(UnixFileMode.GroupRead | UnixFileMode.GroupExecute));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(cluster.In("db1/credentials/root-password")));
    }

    [Theory]
    [InlineData(0, "--rotate=switch", "has not begun")]
    [InlineData(0, "db3", Manual.ReplacingAll)]
    [InlineData(1, "--rotate=finish", "continue with '--rotate switch'")]
    [InlineData(1, "db1", "continue with '--rotate switch'")]
    [InlineData(2, "--rotate=begin", "continue with '--rotate finish'")]
    [InlineData(3, "--rotate=finish", "is finished")]
    [InlineData(3, "--rotate=begin", "ca.key exists")]
    public async Task A_command_out_of_order_is_refused(int roundsDone, string argument, string message)
    {
        KeepOnlyMachines();
        foreach (var round in Rounds[..roundsDone])
            await cluster.InitAsync("--rotate", round);

        await cluster.RefusesAsync(message, argument);
    }

    [Theory]
    [InlineData("db2/credentials/server.crt", "server-ca.crt")]
    [InlineData("db2/credentials/peer.crt", "CN=Company has issued the peer certificate")]
    public async Task A_certificate_that_would_lose_its_trust_is_refused(string file, string message)
    {
        KeepOnlyMachines();
        using var company = CertificateAuthority.Create("Company", DateTimeOffset.UtcNow, TimeSpan.FromDays(9));
        cluster.Write(file, company.Issue("db2", ["db2"], true, true, DateTimeOffset.UtcNow, TimeSpan.FromDays(9)).CertificatePem);

        await cluster.RefusesAsync(message, "--rotate=begin");
    }

    [Fact]
    public async Task A_node_that_would_keep_trusting_the_old_CA_is_refused()
    {
        KeepOnlyMachines();
        var settings = await File.ReadAllTextAsync(cluster.In("db2/lutra.conf"));
        cluster.Write("db2/lutra.conf", settings.Replace("credentials/ca.crt", "other.crt", StringComparison.Ordinal));

        await cluster.RefusesAsync("trusted-ca-file of db2 must be", "--rotate=begin");
    }

    [Fact]
    public async Task A_peer_whose_files_were_not_fetched_is_named()
    {
        KeepOnlyMachines();
        Directory.Delete(cluster.In("db2"), recursive: true);

        Assert.Contains("2=db2:2379 has no files", (await cluster.InitAsync("--rotate=begin")).Output, StringComparison.Ordinal);
    }

    private static bool Trusts(LoadedCredentials one, LoadedCredentials other) =>
        CertificateTrust.FaultOfServer(other.Own!.TargetCertificate, [], one.Trusted!) is null;

    private void KeepOnlyMachines() => Array.ForEach(Directory.GetFiles(cluster.In("")), File.Delete);

    private LoadedCredentials Load(string own, string ca)
    {
        var folder = cluster.In("db1/credentials");
        var files = new TlsFiles($"{folder}/{own}.crt", $"{folder}/{own}.key", $"{folder}/{ca}.crt");
        return Credentials.Open(files, TimeProvider.System, _ => { }).Current;
    }
}
