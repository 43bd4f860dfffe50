using Lutra.Cli.Commands.Etcd;
using Lutra.Cli.Commands.Serve;
using Lutra.Node.Model.Options;
using Microsoft.Extensions.Logging;

namespace Lutra.Cli.Tests;

public sealed class EtcdFlagTests : IDisposable
{
    private static readonly Dictionary<string, string> Nothing = [];

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-etcd-flags-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    // etcd 3.6.14's own list of options.
    private static readonly string[] FlagsOf36 =
    [
        "name", "data-dir", "wal-dir", "listen-peer-urls", "listen-client-urls", "listen-client-http-urls", "listen-metrics-urls", "initial-advertise-peer-urls",
        "advertise-client-urls", "initial-cluster", "initial-cluster-state", "initial-cluster-token", "discovery", "discovery-srv", "discovery-srv-name",
        "heartbeat-interval", "election-timeout", "initial-election-tick-advance", "pre-vote", "strict-reconfig-check", "max-learners", "snapshot-count",
        "snapshot-catchup-entries", "max-snapshots", "max-wals", "quota-backend-bytes", "backend-batch-interval", "backend-batch-limit",
        "backend-bbolt-freelist-type", "max-txn-ops", "max-request-bytes", "max-concurrent-streams", "grpc-keepalive-min-time", "grpc-keepalive-interval",
        "grpc-keepalive-timeout", "auto-compaction-mode", "auto-compaction-retention", "enable-grpc-gateway", "cors", "host-whitelist", "cert-file", "key-file",
        "trusted-ca-file", "client-cert-auth", "client-crl-file", "client-cert-allowed-hostname", "auto-tls", "peer-cert-file", "peer-key-file",
        "peer-trusted-ca-file", "peer-client-cert-auth", "peer-crl-file", "peer-cert-allowed-cn", "peer-cert-allowed-hostname", "peer-auto-tls",
        "peer-skip-client-san-verification", "client-cert-file", "client-key-file", "peer-client-cert-file", "peer-client-key-file", "cipher-suites",
        "tls-min-version", "tls-max-version", "self-signed-cert-validity", "auth-token", "auth-token-ttl", "bcrypt-cost", "logger", "log-level", "log-outputs",
        "log-format", "enable-log-rotation", "log-rotation-config-json", "enable-pprof", "metrics", "watch-progress-notify-interval", "warning-apply-duration",
        "warning-unary-request-duration", "corrupt-check-time", "compact-hash-check-time", "compaction-batch-limit", "compaction-sleep-interval",
        "bootstrap-defrag-threshold-megabytes", "downgrade-check-time", "socket-reuse-port", "socket-reuse-address", "raft-read-timeout", "raft-write-timeout",
        "memory-mlock", "unsafe-no-fsync", "force-new-cluster", "enable-distributed-tracing", "distributed-tracing-address", "distributed-tracing-service-name",
        "distributed-tracing-instance-id", "distributed-tracing-sampling-rate", "feature-gates", "v2-deprecation",
        "experimental-initial-corrupt-check", "experimental-watch-progress-notify-interval", "experimental-compact-hash-check-enabled",
        "experimental-compact-hash-check-time", "experimental-corrupt-check-time", "experimental-compaction-batch-limit", "experimental-warning-apply-duration",
        "experimental-peer-skip-client-san-verification", "experimental-memory-mlock", "experimental-bootstrap-defrag-threshold-megabytes",
        "experimental-enable-lease-checkpoint", "experimental-enable-lease-checkpoint-persist", "experimental-stop-grpc-service-on-defrag",
        "experimental-txn-mode-write-with-shared-buffer", "experimental-enable-distributed-tracing",
    ];

    private static (ServeOptions Options, List<string> Errors, List<string> Notes) Parse(string line, IReadOnlyDictionary<string, string>? environment = null)
    {
        List<string> errors = [];
        var options = EtcdCommand.Parse(Arguments.Of(line), environment ?? Nothing, errors);
        return (options, errors, [.. options.Notes]);
    }

    private static ServeOptions Options(string line)
    {
        var (options, errors, notes) = Parse(line);
        Assert.True(errors.Count == 0, string.Join('\n', errors));
        Assert.Empty(notes);
        return options;
    }

    [Fact]
    public void Numbers_may_have_an_exponent_as_Helm_writes_them()
    {
        var options = Options(
            "--quota-backend-bytes=8.589934592e+09 --max-request-bytes=1.048576e+06 --snapshot-count=1e+06 --auth-token-ttl=2.592e+06 "
            + "--auto-compaction-mode=revision --auto-compaction-retention=1e+06");
        Assert.Equal(
            (8_589_934_592, 1_048_576, 2_592_000, 1_000_000L),
            (options.Node.QuotaBytes, options.Node.RequestSizeBytesMax, options.Node.TokenTtlSeconds,
                options.Node.HistoryRetentionRevisions));
    }

    [Fact]
    public void Every_etcd_flag_is_in_the_table()
    {
        foreach (var name in FlagsOf36)
            Assert.True(EtcdFlags.Find(name) is { Meaning.Length: > 0 }, $"--{name} has no row.");
        Assert.Equal(EtcdFlags.All.Count, EtcdFlags.All.Select(flag => flag.Name).Distinct().Count());
    }

    [Fact]
    public void No_flag_is_ignored_silently()
    {
        foreach (var flag in EtcdFlags.All.Where(flag => flag.Name is not ("name" or "data-dir" or "wal-dir" or "log-outputs" or "initial-cluster-token")
            && !flag.Name.EndsWith("-file", StringComparison.Ordinal) && !flag.Name.StartsWith("peer-cert-allowed", StringComparison.Ordinal)))
        {
            var (_, errors, notes) = Parse($"--{flag.Name}=£");
            var takesAnything = flag.Kind == EtcdValue.Text || flag.IsRetired;
            Assert.True(errors.Count + (takesAnything ? notes.Count : 0) > 0, $"--{flag.Name} was ignored.");
            Assert.Contains(flag.Name, errors.Concat(notes).First(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void The_table_in_the_docs_matches_the_program() => RequireTable(
        "flags", "| option | here |\n| --- | --- |",
        EtcdFlags.All.GroupBy(flag => flag.Meaning, flag => $"`--{flag.Name}`")
            .Select(same => $"| {string.Join(", ", same)} | {same.Key} |"));

    [Fact]
    public void The_docs_list_the_options_that_etcd_lacks() => RequireTable(
        "own options", "| option | variable |\n| --- | --- |",
        from option in EtcdFlags.Own
        let variable = option.ExtendsEtcd ? $"`{Cli.Options.OptionSource.EnvironmentName(option.Key)}`" : "none"
        select $"| `--{option.Etcd}` | {variable} |");

    [Fact]
    public void The_flags_of_a_systemd_unit_configure_a_cluster_member()
    {
        var options = Options(
            "--name=b --data-dir /var/lib/etcd --listen-client-urls=http://10.0.0.2:2379,http://127.0.0.1:2379 --advertise-client-urls http://10.0.0.2:2379 "
            + "--listen-peer-urls=http://10.0.0.2:2380 -initial-advertise-peer-urls=http://10.0.0.2:2380 --initial-cluster-state new --initial-cluster-token=t "
            + "--initial-cluster a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380 --heartbeat-interval=200 --election-timeout 2000 "
            + "--snapshot-count=10000 --auto-compaction-retention=8 --max-txn-ops=64 --max-request-bytes 1048576 --log-level=warn --pre-vote --strict-reconfig-check=true "
            + "--listen-metrics-urls http://127.0.0.1:2381 --watch-progress-notify-interval=5s --feature-gates=InitialCorruptCheck=true --quota-backend-bytes=8589934592");
        var node = options.Node;
        Assert.Equal(("b", "/var/lib/etcd", "10.0.0.2:2379", "10.0.0.2:2380", "t"), (node.Label, node.Directory, node.Address, node.PeerAddress, node.ClusterName));
        Assert.Equal("a=10.0.0.1:2380 b=10.0.0.2:2380 c=10.0.0.3:2380", string.Join(' ', node.Peers));
        Assert.True(node is { Join: false, ListenForPeers: true, PeerListenAddress: "10.0.0.2:2380", HeartbeatIntervalMillis: 200, ElectionTimeoutMillis: 2000 });
        Assert.Equal((8_589_934_592, 0, 0), (node.QuotaBytes, Options("--quota-backend-bytes=0").Node.QuotaBytes, Options("--quota-backend-bytes=-1").Node.QuotaBytes));
        Assert.Equal("10.0.0.2:2379", options.Api.Address);
        Assert.Equal("127.0.0.1:2379", options.Api.MoreAddresses.Single());
        Assert.Equal("127.0.0.1:2381", options.Api.MetricsAddresses.Single());
        Assert.Equal((TimeSpan.FromHours(8), 0), (options.Node.HistoryRetention, options.Node.HistoryRetentionRevisions));
        Assert.Equal(
            (64, 1_048_576, TimeSpan.FromSeconds(5)),
            (options.Node.TransactionOperationsMax, options.Node.RequestSizeBytesMax, options.Api.Etcd.WatchProgressInterval));
        Assert.Equal((LogLevel.Warning, true, true), (options.Log.Level, options.Log.IsJson, options.Api.InsecureListen));
    }

    [Fact]
    public void Without_flags_it_is_a_single_node_at_the_default_addresses()
    {
        var options = Options("");
        Assert.Equal(("default", "default.etcd", "localhost:2379", "localhost:2380"), (options.Node.Label, options.Node.Directory, options.Node.Address, options.Node.PeerAddress));
        Assert.Empty(options.Node.Peers);
        Assert.Equal((null, 0), (options.Node.HistoryRetention, options.Node.HistoryRetentionRevisions));
    }

    [Theory]
    [InlineData("")]
    [InlineData("*", "*")]
    [InlineData("localhost,127.0.0.1,etcd.example", "localhost", "127.0.0.1", "etcd.example")]
    public void The_host_whitelist_names_the_allowed_hosts(string list, params string[] hosts) =>
        Assert.Equal(hosts, Options($"--host-whitelist={list}").Api.AllowedHosts);

    [Fact]
    public void Port_0_is_any_free_port()
    {
        var options = Options("--listen-client-urls=http://localhost:0 --advertise-client-urls=http://localhost:0/");
        Assert.Matches("^localhost:[1-9][0-9]+$", options.Node.Address);
        Assert.Equal(options.Node.Address, options.Api.Address);
    }

    [Fact]
    public void An_existing_cluster_is_joined_and_clients_and_peers_may_share_an_address()
    {
        var options = Options(
            "--name d --initial-cluster a=http://h:1,d=http://localhost:5 --initial-cluster-state existing --listen-client-urls=http://localhost:5 "
            + "--advertise-client-urls=http://localhost:5 --listen-peer-urls=http://localhost:5 --initial-advertise-peer-urls=http://localhost:5");
        Assert.True(options.Node is { Join: true, PeerAddress: null, ListenForPeers: false });
    }

    [Theory]
    [InlineData("--listen-client-urls=http://localhost:1", "--advertise-client-urls is required when --listen-client-urls is set explicitly.")]
    [InlineData("--listen-metrics-urls=https://localhost:1", "there is no certificate")]
    [InlineData("--listen-peer-urls=https://localhost:1", "there is no certificate")]
    [InlineData("--advertise-client-urls=http://localhost", "must be a URL such as")]
    [InlineData("--listen-peer-urls=unix://etcd.sock:0", "unix sockets are supported only for clients")]
    [InlineData("--initial-cluster=x=http://localhost:2380", "does not name this node")]
    [InlineData("--initial-cluster=default=http://localhost:1", "The URL of default in --initial-cluster differs")]
    [InlineData("--initial-cluster=default=http://localhost:2380,default=http://localhost:2", "The URL of default in")]
    [InlineData("--initial-cluster-state=old", "must be new or existing")]
    [InlineData("--force-new-cluster", "lutra recover")]
    [InlineData("--discovery=http://localhost:1/x", "--initial-cluster")]
    [InlineData("--client-cert-auth=", "must be true or false")]
    [InlineData("--feature-gates=Nonsense=true", "not a feature of etcd")]
    [InlineData("--strict-reconfig-check=perhaps", "must be true or false")]
    [InlineData("--grpc-keepalive-timeout=soon", "must be a duration")]
    [InlineData("--auto-compaction-retention=soon", "must be a number of hours")]
    [InlineData("--auto-compaction-retention=2147483647", "must be a number of hours")]
    [InlineData("--quota-backend-bytes=8GB", "must be a number of bytes")]
    [InlineData("--nonsense=1", "--nonsense is not an option of etcd.")]
    [InlineData("serve", "\"serve\" is not an option")]
    [InlineData("--name", "--name needs a value.")]
    public void An_unsupported_value_is_refused_with_advice(string line, string expected)
    {
        var (_, errors, _) = Parse(line);
        Assert.Contains(errors, error => error.Contains(expected, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--strict-reconfig-check=false")]
    [InlineData("--unsafe-no-fsync")]
    [InlineData("--pre-vote=false")]
    [InlineData("--backend-batch-interval=5ms")]
    [InlineData("--max-concurrent-streams=100")]
    [InlineData("--warning-apply-duration=1s")]
    [InlineData("--cors=http://example.org")]
    [InlineData("--cert-file=/c.pem")]
    [InlineData("--host-whitelist=http://a:1")]
    [InlineData("--feature-gates=CompactHashCheck=true")]
    [InlineData("--max-txn-ops=100000")]
    [InlineData("--max-request-bytes=33554432")]
    public void A_flag_without_an_effect_is_accepted_with_a_line_in_the_log(string line)
    {
        var (_, errors, notes) = Parse(line);
        Assert.Empty(errors);
        Assert.StartsWith(line.Split('=')[0], Assert.Single(notes), StringComparison.Ordinal);
    }

    [Fact]
    public void Raised_limits_apply_if_the_memory_limit_carries_them()
    {
        const string Raised = "--max-request-bytes=10485760 --max-txn-ops=10000 --memory-limit=";
        var node = Options(Raised + "496MiB").Node;
        Assert.Equal((10_485_760, 10_000), (node.RequestSizeBytesMax, node.TransactionOperationsMax));
        var error = Assert.Single(Parse(Raised + "495MiB").Errors);
        Assert.EndsWith("It needs --memory-limit of at least 496MiB.", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Folders_and_outputs_of_the_log_can_be_set()
    {
        var options = Options("--wal-dir=/fast --log-outputs=stdout,/var/log/etcd.log --debug --heartbeat-interval=50");
        Assert.Equal(
            ("/fast", "stdout /var/log/etcd.log"), (options.Node.Get(OptionTable.LogDir), string.Join(' ', options.Log.Outputs)));
        Assert.Equal((LogLevel.Debug, 50, false), (options.Log.Level, options.Node.HeartbeatIntervalMillis, options.Interactive));
        Assert.Equal(["stderr"], Options("--log-outputs=default,systemd/journal").Log.Outputs);
    }

    [Fact]
    public void Environment_variables_set_flags_and_conflicts_are_refused()
    {
        var (options, errors, notes) = Parse(
            "--name=a", new Dictionary<string, string> { ["ETCD_DATA_DIR"] = "/d", ["ETCD_HEARTBEAT_INTERVAL"] = "", ["ETCD_WHATEVER"] = "1", ["ETCDCTL_API"] = "3" });
        Assert.Empty(errors);
        Assert.Equal("/d", options.Node.Directory);
        Assert.Contains("ETCD_WHATEVER", Assert.Single(notes), StringComparison.Ordinal);
        (_, errors, _) = Parse("--name=a", new Dictionary<string, string> { ["ETCD_NAME"] = "b" });
        Assert.Contains("ETCD_NAME and --name", Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void A_config_file_replaces_all_flags()
    {
        var file = Path.Combine(folder, "etcd.yaml");
        File.WriteAllText(file, """
            # This is the configuration file for the etcd server.
            name: 'c'
            data-dir: "/data"   # where
            snapshot-count: 10000
            advertise-client-urls: https://localhost:2379
            listen-client-urls: https://localhost:2379
            listen-peer-urls: https://localhost:2380
            initial-advertise-peer-urls: https://localhost:2380
            initial-cluster:
            client-transport-security:
              cert-file: /c.pem
              key-file: /c.key
              client-cert-auth: true
              trusted-ca-file: /ca.pem
            peer-transport-security:
              cert-file: /p.pem
              key-file: /p.key
              client-cert-auth: true
              trusted-ca-file: /pca.pem
            log-outputs: [stderr]
            """);
        var (options, errors, notes) = Parse($"--config-file {file} --name=x");
        Assert.Empty(errors);
        Assert.Contains("--name is ignored", Assert.Single(notes), StringComparison.Ordinal);
        Assert.Equal(("c", "/data", "/c.pem", "/pca.pem"), (options.Node.Label, options.Node.Directory, options.Tls.Server!.Files.CertificateFile, options.Tls.Peers!.Files.TrustedCaFile));
        Assert.True(options.Tls.Server.ClientCertificateRequired);
        File.WriteAllText(file, "name: 'n'  # a '\ninitial-cluster-token: \"a #b's\" # c\ndata-dir: /bob's # d\n");
        options = Parse($"--config-file={file}").Options;
        Assert.Equal(("n", "a #b's", "/bob's"), (options.Node.Label, options.Node.ClusterName, options.Node.Directory));
        File.WriteAllText(file, "nonsense: 1\nname: a\nname: b\ncors: {a: b}\n");
        (options, errors, notes) = Parse($"--config-file={file}");
        Assert.Equal(("b", 1, 2), (options.Node.Label, errors.Count, notes.Count));
        File.WriteAllText(file, "name: a\n- list\n");
        Assert.Contains("line 2 is not valid YAML", Assert.Single(Parse($"--config-file={file}").Errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("gateway start --endpoints=a:1")]
    [InlineData("grpc-proxy start --cert c.pem")]
    public void Commands_of_etcd_besides_the_server_are_named(string line) =>
        Assert.Contains("is not part of Lutra", Assert.Single(Parse(line).Errors), StringComparison.Ordinal);

    [Theory]
    [InlineData("name: a\npeer-transport-security:\n\tauto-tls: false", "line 3 is indented with a tab")]
    [InlineData("name:\u00a0a\ndata-dir: /d", "line 1 has a no-break space")]
    public void Blanks_that_YAML_does_not_take_are_named_with_their_line(string text, string expected)
    {
        var file = Path.Combine(folder, "etcd.yaml");
        File.WriteAllText(file, text);
        Assert.Contains(expected, Assert.Single(Parse($"--config-file={file}").Errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("initial-cluster: [a=http://h:1, 'c=http://localhost:2380']")]
    [InlineData("initial-cluster:\n- a=http://h:1\n- c=http://localhost:2380")]
    [InlineData("initial-cluster: a=http://h:1,\n  c=http://localhost:2380")]
    [InlineData("\ufeffinitial-cluster: >-\n  a=http://h:1,\n  c=http://localhost:2380")]
    [InlineData("{\"initial-cluster\": \"a=http://h:1,c=http://localhost:2380\"}")]
    [InlineData("---\r\ninitial-cluster: \"a=http://h:1,c=http://localhost:2380\" # all\r\n")]
    public void A_config_file_may_use_all_of_YAML(string text)
    {
        var file = Path.Combine(folder, "etcd.yaml");
        File.WriteAllText(file, text.EndsWith('}') ? $"{text[..^1]}, \"name\": \"c\"}}" : $"{text}\nname: c");
        var (options, errors, _) = Parse($"--config-file={file}");
        Assert.Empty(errors);
        Assert.Equal("a=h:1 c=localhost:2380", string.Join(' ', options.Node.Peers));
    }

    [Fact]
    public void The_options_of_the_sample_file_of_etcd_are_accepted()
    {
        var file = Path.Combine(folder, "etcd.yaml");
        File.WriteAllText(file, """
            name: 'default'
            data-dir:
            wal-dir:
            snapshot-count: 10000
            heartbeat-interval: 100
            quota-backend-bytes: 0
            listen-peer-urls: http://localhost:2380
            max-snapshots: 5
            cors:
            discovery:
            discovery-fallback: 'proxy'
            initial-cluster:
            initial-cluster-state: 'new'
            strict-reconfig-check: false
            enable-pprof: true
            proxy: 'off'
            proxy-failure-wait: 5000
            client-transport-security:
              cert-file:
              client-cert-auth: false
              auto-tls: false
            peer-transport-security:
              auto-tls: false
            self-signed-cert-validity: 1
            log-outputs: [stderr]
            force-new-cluster: false
            auto-compaction-retention: "1"
            cipher-suites: [
              TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
              TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
            ]
            tls-min-version: 'TLS1.2'
            tls-max-version: 'TLS1.3'
            """);
        Assert.Empty(Parse($"--config-file={file}").Errors);
    }

    [Fact]
    public void A_config_file_has_the_values_that_Go_and_k3s_write()
    {
        var file = Path.Combine(folder, "etcd.yaml");
        File.WriteAllText(file, """
            client-transport-security: {cert-file: /c.pem, key-file: /c.key, trusted-ca-file: /ca.pem, client-cert-auth: yes}
            peer-transport-security:
            strict-reconfig-check: off
            watch-progress-notify-interval: 5000000000
            max-request-bytes: 1_048_576
            discovery: ~
            cors: ''
            listen-client-urls: https://localhost:2379
            advertise-client-urls: https://localhost:2379
            socket-options: {reuse-address: true}
            """);
        var (options, errors, notes) = Parse($"--config-file={file}");
        Assert.Empty(errors);
        Assert.Contains("strict-reconfig-check", File.ReadAllLines(file)[2], StringComparison.Ordinal);
        Assert.Contains("line 3 (false) has no effect", Assert.Single(notes), StringComparison.Ordinal);
        Assert.True(options.Tls.Server!.ClientCertificateRequired);
        Assert.Equal((TimeSpan.FromSeconds(5), 1_048_576), (options.Api.Etcd.WatchProgressInterval, options.Node.RequestSizeBytesMax));
    }

    [Fact]
    public void Unsupported_switches_may_be_set_to_false()
    {
        var options = Options(
            "--client-cert-auth=false --peer-client-cert-auth=false --auto-tls=false --peer-auto-tls=false --force-new-cluster=false --debug=false --enable-v2=false "
            + "--discovery-fallback=proxy --proxy=off --proxy-read-timeout=0 --proxy-failure-wait=5000");
        Assert.True(options is { Tls: { Server: null, Peers: null } });
        Assert.Contains("lutra recover", Assert.Single(Parse("--force-new-cluster").Errors), StringComparison.Ordinal);
        const string peers = " --peer-cert-file=/p.pem --peer-key-file=/p.key --peer-trusted-ca-file=/ca.pem --listen-peer-urls=https://localhost:2380 --initial-advertise-peer-urls=https://localhost:2380";
        Assert.Empty(Parse("--peer-client-cert-auth" + peers).Errors);
        Assert.Contains("always verify", Assert.Single(Parse("--peer-client-cert-auth=false" + peers).Notes), StringComparison.Ordinal);
        Assert.Contains("no URL for clients", Assert.Single(Parse("--client-cert-auth").Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void Backup_options_come_from_flags_the_file_and_both_kinds_of_variables()
    {
        var backup = Options("--backup-to=s3://bucket/prefix --backup-retention 30d").Node.Backup!;
        Assert.Equal(("s3://bucket/prefix", TimeSpan.FromDays(30)), (backup.Destination.Location, backup.Retention));
        Assert.Equal(folder, Parse("", new Dictionary<string, string> { ["ETCD_BACKUP_TO"] = folder }).Options.Node.Backup?.Destination.Location);

        var file = Path.Combine(folder, "etcd.yaml");
        File.WriteAllText(file, "backup-verify-interval: 1d");
        backup = Parse($"--config-file={file}", new Dictionary<string, string> { ["LUTRA_BACKUP_TO"] = folder }).Options.Node.Backup!;
        Assert.Equal((folder, TimeSpan.FromDays(1)), (backup.Destination.Location, backup.VerifyInterval));
        Assert.Equal("--backup-key-file needs --backup-to.", Assert.Single(Parse("--backup-key-file=key").Errors));
    }

    [Fact]
    public void Only_the_first_20_errors_are_reported()
    {
        var file = Path.Combine(folder, "faults.yaml");
        File.WriteAllText(file, string.Join('\n', Enumerable.Range(0, 1000).Select(number => $"none{number}: 1")));
        Assert.Equal(20, Parse($"--config-file={file}").Notes.Count);
        File.WriteAllText(file, string.Join('\n', Enumerable.Repeat("name: {a: b}", 1000)));
        Assert.Equal(21, Parse($"--config-file={file}").Errors.Count);
        File.WriteAllText(file, $"log-outputs: {new string('[', 400_000)}{new string(']', 400_000)}");
        Assert.Contains("nested too deeply", Assert.Single(Parse($"--config-file={file}").Errors), StringComparison.Ordinal);
        Assert.Equal(21, Parse(string.Join(' ', Enumerable.Repeat("x", 1000))).Errors.Count);
        var (_, errors, _) = Parse($"--initial-cluster={string.Join(',', Enumerable.Repeat("x", 500))}");
        Assert.Equal("--initial-cluster lists more than 100 addresses.", Assert.Single(errors));
    }

    private static void RequireTable(string name, string headings, IEnumerable<string> rows)
    {
        var file = Path.Combine(Repository.Root(), "docs", "etcd", "options.md");
        var text = File.ReadAllText(file);
        var begin = $"<!-- {name}: written by LUTRA_REWRITE=1 dotnet test tests/Lutra.Cli.Tests --filter EtcdFlag -->\n";
        var table = string.Join('\n', rows.Prepend(headings)) + "\n";
        var from = text.IndexOf(begin, StringComparison.Ordinal) + begin.Length;
        var to = text.IndexOf($"<!-- end of {name} -->", StringComparison.Ordinal);
        Assert.InRange(from, begin.Length, to);
        if (Environment.GetEnvironmentVariable("LUTRA_REWRITE") == "1")
            File.WriteAllText(file, text[..from] + table + text[to..]);
        else
            Assert.Equal(table, text[from..to]);
    }
}
