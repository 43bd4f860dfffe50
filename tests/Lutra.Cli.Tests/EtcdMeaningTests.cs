using Lutra.Cli.Commands.Etcd;
using Lutra.Cli.Commands.Serve;
using Lutra.Node.Model.Options;
using Microsoft.Extensions.Logging;

namespace Lutra.Cli.Tests;

/// <summary>Options that etcd takes and <c>lutra serve</c> would not, and what they mean.</summary>
public sealed class EtcdMeaningTests : IDisposable
{
    private const string Certificate = " --cert-file=/c.pem --key-file=/c.key";
    private const string SecurePeers = "--listen-peer-urls=https://localhost:2380 --peer-cert-file=/p.pem --peer-key-file=/p.key";

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-etcd-meaning-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public void An_empty_value_keeps_the_default()
    {
        var options = Parse(string.Join(' ', EtcdFlags.All.Where(flag => !flag.IsSwitch).Select(flag => $"--{flag.Name}=")));
        Assert.Empty(options.Notes);
        Assert.Equal(("default", "default.etcd", "localhost:2379"), (options.Node.Label, options.Node.Directory, options.Api.Address));
        Assert.Null(options.Node.Get(OptionTable.LogDir));
        Assert.True(options is { Tls: { Server: null, Peers: null }, Api.MetricsAddresses: [] });
    }

    [Theory]
    [InlineData("https://10.0.0.1:1,http://127.0.0.1:1", "10.0.0.1:1 http://127.0.0.1:1")]
    [InlineData("http://127.0.0.1:1,https://10.0.0.1:1", "http://127.0.0.1:1 10.0.0.1:1")]
    [InlineData("https://localhost:1,https://[::1]:1,https://localhost:1", "127.0.0.1:1 [::1]:1")]
    [InlineData("https://127.0.0.1:1,https://[::]:1", "[::]:1")]
    [InlineData("http://127.0.0.1:1,http://127.0.0.1:2", "127.0.0.1:1 127.0.0.1:2")]
    public void The_scheme_of_each_client_URL_decides_about_TLS(string urls, string expected)
    {
        var options = Parse($"--listen-client-urls={urls} --advertise-client-urls=https://proxy:443" + Certificate);
        Assert.Equal(expected, string.Join(' ', options.Api.MoreAddresses.Prepend(options.Api.Address)));
        Assert.Equal(urls.Contains("https", StringComparison.Ordinal), options.Tls.Server is not null);
    }

    [Fact]
    public void All_interfaces_include_those_of_IPv6()
    {
        var options = Parse("--listen-client-urls=http://0.0.0.0:1 --advertise-client-urls=http://a:1 --listen-peer-urls=http://0.0.0.0:2");
        var all = System.Net.Sockets.Socket.OSSupportsIPv6 ? "[::]" : "0.0.0.0";
        Assert.Equal(($"{all}:1", $"{all}:2"), (options.Api.Address, options.Node.PeerListenAddress));
    }

    [Fact]
    public void A_node_has_all_its_peer_URLs_and_is_known_by_one_that_others_can_reach()
    {
        const string Urls = "http://127.0.0.1:1,http://192.0.2.2:1,http://192.0.2.1:1";
        var node = Parse($"--listen-peer-urls={Urls} --initial-advertise-peer-urls={Urls}").Node;
        Assert.Equal((Urls, Urls), (string.Join(',', node.Urls!.PeerListeners), string.Join(',', node.Urls.Own.Peer)));
        Assert.Equal("192.0.2.1:1", node.PeerAddress);
    }

    [Fact]
    public void A_joining_node_takes_its_URL_from_the_list_where_others_may_have_no_name()
    {
        const string List = "a=http://a:1,=http://x:1,=http://y:1,b=http://b:1";
        var node = Parse($"--name=b --initial-cluster-state=existing --initial-cluster={List}").Node;
        Assert.Equal(("b:1", "a=a:1 x:1 y:1 b=b:1"), (node.PeerAddress, string.Join(' ', node.Peers)));
    }

    [Fact]
    public async Task The_initial_options_do_not_count_for_a_member()
    {
        var stored = new LutraNodeOptions { Directory = folder, Label = "a" };
        await using (var member = await LutraNode.StartAsync(stored, cancellationToken: TestContext.Current.CancellationToken))
            await member.WaitUntilReadyAsync(TestContext.Current.CancellationToken);
        var node = Parse($"--name=a --data-dir={folder} --initial-cluster=nonsense,b=http://b:1,c=http://b:1,d=ftp://d").Node;
        Assert.Equal("b:1 a=localhost:2380", string.Join(' ', node.Peers));
        Assert.Empty(node.Urls!.InitialPeers);
    }

    // Directories have these ids, so they must stay the same.
    [Theory]
    [InlineData("0", "0-5feceb66")]
    [InlineData("10.0.0.1:2380", "10.0.0.1_2380-3a0817d6")]
    [InlineData("../..", "n-0cfd1c96")]
    [InlineData("etcd_1", "etcd_1")]
    public void Any_name_has_an_id(string name, string id)
    {
        var node = Parse($"--name={name} --initial-cluster={name}=http://localhost:2380,00=http://b:1").Node;
        Assert.Equal((id, name, $"{id}=localhost:2380"), (node.Label, node.Urls!.Own.Name, node.Peers[0]));
    }

    [Fact]
    public void Zero_and_values_out_of_range_mean_what_they_mean_in_etcd()
    {
        var options = Parse(
            "--watch-progress-notify-interval=0s --grpc-keepalive-interval=5s --grpc-keepalive-timeout=0 --auto-compaction-retention=0h "
            + "--auth-token-ttl=0 --bcrypt-cost=50 --log-level=WARN --log-outputs=stdout,stderr --max-learners=3");
        var (etcd, node) = (options.Api.Etcd, options.Node);
        Assert.Equal((TimeSpan.FromMinutes(10), TimeSpan.FromHours(2)), (etcd.WatchProgressInterval, etcd.KeepAliveInterval));
        Assert.Equal((null, 300, 10), (node.HistoryRetention, node.TokenTtlSeconds, node.BcryptCost));
        Assert.Equal((LogLevel.Warning, 2, 3), (options.Log.Level, options.Log.Outputs.Count, etcd.LearnersMax));

        options = Parse("--watch-progress-notify-interval=1ms --heartbeat-interval=1 --election-timeout=10");
        Assert.Equal((100, 10, 50), (options.Api.Etcd.WatchProgressInterval.TotalMilliseconds, options.Node.HeartbeatIntervalMillis,
            options.Node.ElectionTimeoutMillis));
        Assert.Equal(1_000_000_000, Parse("--auto-compaction-mode=revision --auto-compaction-retention=1s").Node.HistoryRetentionRevisions);
    }

    [Fact]
    public void Retired_options_are_ignored_whatever_their_value()
    {
        var options = Parse("--v=2 --debug=no --force=x --snapshot=x --max-result-buffer=x --peer-heartbeat-interval=500");
        Assert.Equal((LogLevel.Information, 100), (options.Log.Level, options.Node.HeartbeatIntervalMillis));
        Assert.Equal(6, options.Notes.Count);
    }

    [Fact]
    public void No_lifetime_of_signed_tokens_means_the_default()
    {
        var key = Path.Combine(folder, "key");
        File.WriteAllText(key, new string('k', 32));
        Assert.Equal(TimeSpan.FromMinutes(5), Parse($"--auth-token=jwt,priv-key={key},sign-method=HS256,ttl=0s").Api.Auth.Jwt!.Ttl);
    }

    [Fact]
    public void Numbers_are_read_as_in_Go_and_brought_within_the_bounds()
    {
        var node = Parse(
            "--quota-backend-bytes=0x40000000 --max-request-bytes=100 --max-txn-ops=18446744073709551615 --memory-limit=1GiB").Node;
        Assert.Equal((1L << 30, 1024, 32_768), (node.QuotaBytes, node.RequestSizeBytesMax, node.TransactionOperationsMax));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("--peer-client-cert-auth", false)]
    [InlineData("--peer-cert-allowed-cn=etcd", false)]
    [InlineData("--peer-cert-allowed-hostname=etcd", false)]
    [InlineData("--peer-trusted-ca-file=/ca.pem --peer-client-cert-auth=false", false)]
    public void Peers_need_no_certificate_only_if_no_option_asks_for_one(string more, bool acceptsAnybody) =>
        Assert.Equal(acceptsAnybody, Parse($"{SecurePeers} {more}").Node.PeerTls!.AcceptsAnybody);

    [Fact]
    public void Discovery_in_a_file_is_refused_although_unknown_keys_are_not()
    {
        var file = Path.Combine(folder, "etcd.yaml");
        File.WriteAllText(file, "unknown: {a: b}\ndiscovery-config: {token: t, dial-timeout: 1}");
        List<string> errors = [];
        EtcdCommand.Parse([$"--config-file={file}", "--name=a"], new Dictionary<string, string> { ["ETCD_NAME"] = "b" }, errors);
        Assert.Contains("line 2 is not supported", Assert.Single(errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("config: {a: b}")]
    [InlineData("retry-interval: [[1]]")]
    [InlineData("v: {a: b}")]
    public void A_key_that_etcd_ignores_may_have_any_value(string line)
    {
        var file = Path.Combine(folder, "etcd.yaml");
        File.WriteAllText(file, line);
        Assert.Contains(Parse($"--config-file={file}").Notes, note => note.EndsWith("etcd ignores it too.", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--config --max-learners=3")]
    [InlineData("--config -max-learners=3")]
    [InlineData("--max-learners=3 --config")]
    [InlineData("--config etcd.conf --max-learners=3")]
    [InlineData("--retry-interval -1 --max-learners=3")]
    public void A_flag_that_etcd_ignores_needs_no_value(string line) => Assert.Equal(3, Parse(line).Api.Etcd.LearnersMax);

    private static ServeOptions Parse(string line)
    {
        List<string> errors = [];
        var options = EtcdCommand.Parse(Arguments.Of(line), new Dictionary<string, string>(), errors);
        Assert.True(errors.Count == 0, string.Join('\n', errors));
        return options;
    }
}
