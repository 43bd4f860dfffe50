using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

/// <summary>Processes with the working directory, variables and links that they have in a container.</summary>
[CheckTier]
public sealed class EtcdServiceTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-etcd-service-").FullName;
    private readonly string address = $"127.0.0.1:{LoopbackPorts.Next()}";
    private readonly string peer = $"http://127.0.0.1:{LoopbackPorts.Next()}";

    public EtcdServiceTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "It needs GNU env and setpriv.");

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("data/member", "data", "700", "data/member contains etcd's data")]
    [InlineData("data/member", "data", "0", "data/member cannot be read")]
    [InlineData("member", "member", "0", "member cannot be read")]
    public async Task Only_a_new_node_is_refused_beside_the_data_of_etcd(string member, string restricted, string mode, string refusal)
    {
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory($"{folder}/{member}/snap").FullName, "db"), "");
        await LutraProcess.SucceedAsync("chmod", mode, $"{folder}/{restricted}");
        using var refused = Start("http");
        await refused.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.Contains(refusal, refused.Output, StringComparison.Ordinal);
        foreach (var options in (string[][])[["--create-cluster"], []])
        {
            using var node = Start("http", options);
            await node.UntilOutputAsync("ready to serve client requests");
            node.Kill();
        }

        await LutraProcess.SucceedAsync("chmod", "700", $"{folder}/{restricted}");
    }

    [Fact]
    public async Task The_link_etcdctl_checks_a_node_with_TLS_and_a_password_and_ignores_proxies()
    {
        using var node = await StartWithTlsAsync();
        await node.UntilOutputAsync("ready to serve client requests");

        Assert.Equal(0, await CheckAsync("ETCDCTL_CACERT=ca.crt ETCDCTL_USER=root:-a:b ./etcdctl"));
        Assert.Equal(0, await CheckAsync("./etcdctl --insecure-transport=false --insecure-skip-tls-verify --user root --password -a:b"));
        Assert.Equal(1, await CheckAsync("./etcdctl --cacert ca.crt --user root:wrong"));
        Assert.Equal(1, await CheckAsync("./etcdctl --cacert peer-ca.crt --user root:-a:b"));
    }

    [Fact]
    public async Task A_trusted_certificate_needs_no_user()
    {
        using var node = await StartWithTlsAsync("--client-cert-auth", "--trusted-ca-file=ca.crt");
        await node.UntilOutputAsync("ready to serve client requests");

        Assert.Equal(0, await CheckAsync("./etcdctl --cacert ca.crt --cert client.crt --key client.key"));
        Assert.Equal(1, await CheckAsync("./etcdctl --cacert ca.crt --cert 1-peer.crt --key 1-peer.key"));
        Assert.Equal(1, await CheckAsync("./etcdctl --cacert ca.crt"));
    }

    private async Task<LutraProcess> StartWithTlsAsync(params string[] options)
    {
        await CommandRun.OfAsync(["cert", "init", "1=127.0.0.1", "--dir", folder]);
        File.CreateSymbolicLink($"{folder}/etcdctl", Path.Combine(AppContext.BaseDirectory, "lutra"));
        return Start("https", ["--cert-file=1.crt", "--key-file=1.key", "--initial-root-password=-a:b", "--bcrypt-cost=4", .. options]);
    }

    private LutraProcess Start(string scheme, params string[] options)
    {
        // Without these capabilities, permissions apply to root too.
        string[] plain = Environment.IsPrivilegedProcess ? ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] : [];
        return LutraProcess.Under(
            ["env", "-C", folder, .. plain],
            [
                "etcd", "--data-dir=.", $"--listen-client-urls={scheme}://{address}", $"--advertise-client-urls={scheme}://{address}",
                $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}", .. options,
            ]);
    }

    private async Task<int> CheckAsync(string line)
    {
        using var check = LutraProcess.Run(
        [
            "env", "-C", folder, $"https_proxy=http://127.0.0.1:{LoopbackPorts.Next()}", $"ETCDCTL_ENDPOINTS={address}",
            .. line.Split(' '), "endpoint", "health", "--command-timeout=1m",
        ]);
        await check.ExitedAsync(TimeSpan.FromMinutes(2));
        return check.ExitCode;
    }
}
