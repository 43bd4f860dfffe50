using Lutra.Cli.Options;
using Lutra.Node.Model.Options;
using static Lutra.Cli.Commands.Etcd.EtcdFlag;
using static Lutra.Cli.Commands.Etcd.EtcdValue;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>
/// Every option of etcd 3.6 and 3.7, and older ones that are still in use. Options whose effect users notice are applied, options that only
/// tune etcd's internals are accepted, and the rest is refused.
/// </summary>
internal static class EtcdFlags
{
    private const string Checked = "every block and every log entry is checked whenever it is read";
    private const string Compaction = "merges remove compacted data in small steps";
    private const string Sync = "waiting writes share one sync";
    private const string NoSnapshots = "there are no separate snapshot files, and log segments are deleted once the tables hold their entries";
    private const string NoV2 = "the v2 API is not served";
    private const string NoTracing = "there is no tracing";
    private const string NoDiscovery = "there is no discovery service";
    private const string Durations = "/metrics has the durations";
    private const string OneConnection = "the JSON gateway makes no client connection";

    private static readonly string[] tracing =
        ["distributed-tracing-address", "distributed-tracing-service-name", "distributed-tracing-instance-id", "distributed-tracing-sampling-rate"];

    public static IReadOnlyList<EtcdFlag> All { get; } =
    [
        // The node and its folder.
        As(OptionTable.Id, "the member's name, and the node's id (`--id`) [`default`]"),
        As(OptionTable.Dir, "the directory that contains the node's directory (`--dir`) [`NAME.etcd`]"),
        As(OptionTable.LogDir, "the directory of the replicated log, on another disk (`--log-dir`)"),

        // Addresses.
        Url("listen-client-urls", "where to listen for clients, with REST and gRPC at each address [`http://localhost:2379`]"),
        Url("advertise-client-urls", "the URLs that clients use; the first is `--addr` [`http://localhost:2379`]"),
        Url("listen-peer-urls", "where to listen for peers (`--peer-listen`), which may be the first client URL [`http://localhost:2380`]"),
        Url("initial-advertise-peer-urls", "the URLs that peers use (`--peer-addr`) [`http://localhost:2380`]"),
        Url("listen-metrics-urls", "more addresses, which serve only metrics, health checks and `/version` (`--listen-metrics`)"),
        Url("listen-client-http-urls", "more addresses for clients"),

        // The cluster.
        Url("initial-cluster", "the nodes of the cluster (`--peers`), NAME=URL each"),
        Url("initial-cluster-state", "`new`, or `existing` to join (`--join`) [`new`]"),
        As(OptionTable.Cluster, "the name of the cluster (`--cluster`) [`etcd-cluster`]"),
        .. new[] { "discovery", "discovery-proxy", "discovery-srv", "discovery-srv-name", "discovery-token", "discovery-endpoints" }
            .Select(name => Refused(name, "list the nodes with --initial-cluster")),
        .. new[] { "discovery-dial-timeout", "discovery-request-timeout", "discovery-keepalive-time", "discovery-keepalive-timeout" }
            .Select(name => NoEffect(name, Duration, NoDiscovery)),
        .. new[] { "discovery-insecure-transport", "discovery-insecure-skip-tls-verify" }.Select(name => NoEffect(name, Switch, NoDiscovery)),
        .. new[] { "discovery-cert", "discovery-key", "discovery-cacert", "discovery-user", "discovery-password" }.Select(name => NoEffect(name, Text, NoDiscovery)),
        NoEffect("discovery-fallback", Text, NoDiscovery, "exit", "proxy"),
        NoEffect("strict-reconfig-check", Switch, "changes that would leave the cluster without a majority are always refused", "true"),
        Learners("max-learners"),
        Refused("force-new-cluster", "stop the node and use lutra recover", Switch),

        // Consensus.
        As(OptionTable.HeartbeatInterval, "the same, in milliseconds [100]"),
        As(OptionTable.ElectionTimeout, "the same, in milliseconds [1000]"),
        NoEffect("initial-election-tick-advance", Switch, "a node that starts waits for a leader before it campaigns", "true", "false"),
        NoEffect("pre-vote", Switch, "a node always asks the others before it starts an election", "true"),
        .. new[] { "snapshot-count", "snapshot-catchup-entries", "max-snapshots", "max-wals" }.Select(name => new EtcdFlag(name, Number, $"no effect: {NoSnapshots}", Silently)),
        NoEffect("raft-read-timeout", Duration, "the election timeout applies", "5s"),
        NoEffect("raft-write-timeout", Duration, "the election timeout applies", "5s"),

        // Limits.
        new(OptionTable.Quota.Etcd, Number, "the maximum size of the store in bytes (`--quota`); 0 or less: no limit [no limit]", Quota),
        As(OptionTable.MemoryLimit, "not an option of etcd: the node's memory limit, such as 512MiB (`--memory-limit`)"),
        As(OptionTable.MaxTxnOps, "the most operations in a transaction, at most 32768 and what the memory allows [128]", Number),
        As(OptionTable.MaxRequestBytes, "the largest request, at most 15728640 and what the memory allows [1572864]", Number),
        NoEffect("max-concurrent-streams", Number, "a connection can carry 20,000 calls", "4294967295"),
        NoEffect("grpc-keepalive-min-time", Duration, "clients may ping as often as they like", "5s"),
        As(OptionTable.GrpcKeepaliveInterval, "the same [`2h`]", Duration),
        As(OptionTable.GrpcKeepaliveTimeout, "the same [`20s`]", Duration),
        NoEffect("socket-reuse-port", Switch, "two processes cannot share an address", "false"),
        NoEffect("socket-reuse-address", Switch, "an address can always be used again after a restart", "true", "false"),

        // Compaction.
        As(OptionTable.AutoCompactionMode, "`periodic` or `revision` [`periodic`]"),
        As(OptionTable.AutoCompactionRetention, "hours, a duration such as `5m`, or for `revision` a number of revisions [0: off]"),
        NoEffect("compaction-batch-limit", Number, Compaction),
        NoEffect("compaction-sleep-interval", Duration, Compaction),
        NoEffect("backend-batch-interval", Duration, Sync),
        NoEffect("backend-batch-limit", Number, Sync),
        NoEffect("backend-bbolt-freelist-type", Text, "the data is not in a bbolt file"),
        NoEffect("bootstrap-defrag-threshold-megabytes", Number, "there is nothing to defragment", "0"),

        // TLS.
        .. new OptionInfo[]
        {
            OptionTable.CertFile, OptionTable.KeyFile, OptionTable.TrustedCaFile, OptionTable.ClientCrlFile,
            OptionTable.ClientCertAllowedHostname, OptionTable.PeerCertFile, OptionTable.PeerKeyFile, OptionTable.PeerTrustedCaFile,
            OptionTable.PeerCrlFile, OptionTable.PeerClientCertFile, OptionTable.PeerClientKeyFile, OptionTable.PeerCertAllowedCn,
            OptionTable.PeerCertAllowedHostname, OptionTable.CipherSuites, OptionTable.TlsMinVersion, OptionTable.TlsMaxVersion,
            OptionTable.SelfSignedCertValidity,
        }.Select(option => As(option, "the same")),
        As(OptionTable.ClientCertAuth, "the same", Switch),
        As(OptionTable.PeerSkipClientSanVerification, "the same", Switch),
        As(OptionTable.AutoTls, "creates a certificate for clients at startup", Switch),
        As(OptionTable.PeerAutoTls, "creates a certificate for peers at startup", Switch),
        Url(EtcdTls.PeerClientCertAuth, "peers must present a certificate; always true with `--peer-trusted-ca-file`", Switch),
        NoEffect("client-cert-file", Text, OneConnection),
        NoEffect("client-key-file", Text, OneConnection),

        // Users.
        .. new OptionInfo[] { OptionTable.AuthToken, OptionTable.AuthTokenTtl, OptionTable.BcryptCost }
            .Select(option => As(option, "the same")),

        // HTTP.
        NoEffect("enable-grpc-gateway", Switch, "the JSON gateway is always on", "true"),
        NoEffect("cors", Text, "cross-origin requests are never allowed", "*"),
        new("host-whitelist", Text, "more names for browsers without TLS, or `*` (`--allowed-hosts`); programs may use any [none]", Hosts),
        NoEffect("enable-pprof", Switch, "use dotnet-trace and dotnet-counters", "false"),
        NoEffect("metrics", Text, "all metrics are always collected", "basic", "extensive"),
        As(OptionTable.WatchProgressInterval, "a duration such as `5s` [`10m`]", Duration),

        // The log.
        NoEffect("logger", Text, "there is only one logger", "zap"),
        As(OptionTable.LogLevel, "`debug`, `info`, `warn`, `error` [`info`]"),
        new("log-format", Text, "`json`, or `console` for plain lines [`json`]", (settings, given) =>
            settings.Texts[OptionTable.LogFormat] = given.Text == "console" ? given with { Text = "plain" } : given),
        new("log-outputs", Text, "`default`, `stderr`, `stdout`, `systemd/journal` (the same as `stderr`) or paths of files [`default`]", Outputs),
        NoEffect("enable-log-rotation", Switch, "a log file is replaced at 16 MiB, and the previous one is kept", "false"),
        NoEffect("log-rotation-config-json", Text, "a log file is replaced at 16 MiB, and the previous one is kept"),
        NoEffect("disable-log-sampling", Switch, "the log is never sampled", "true", "false"),
        NoEffect("log-package-levels", Text, "--log-level applies to everything"),
        NoEffect("warning-apply-duration", Duration, Durations),
        NoEffect("warning-unary-request-duration", Duration, Durations),
        NoEffect("enable-distributed-tracing", Switch, NoTracing, "false"),
        .. tracing.Select(name => NoEffect(name, Text, NoTracing)),
        .. new[] { "debug", "v", "vv" }
            .Select(name => new EtcdFlag(name, Switch, "if true, the same as `--log-level=debug`", Debug) { IsRetired = true }),

        // Checks.
        NoEffect("corrupt-check-time", Duration, Checked, "0", "0s"),
        NoEffect("compact-hash-check-time", Duration, Checked),
        NoEffect("initial-corrupt-check", Switch, Checked, "true", "false"),
        NoEffect("downgrade-check-time", Duration, "there are no downgrades", "5s"),
        NoEffect("memory-mlock", Switch, "limit swapping in the system instead (MemorySwapMax)", "false"),
        NoEffect("unsafe-no-fsync", Switch, "every write is synced; for tests, use a directory in memory such as /dev/shm", "false"),
        new("feature-gates", Text, "known features are accepted, but cannot be switched; the log notes values that Lutra cannot honour",
            EtcdFeatureGates.Take),

        // The v2 API and its proxy.
        NoEffect("v2-deprecation", Text, NoV2, "gone", "write-only-drop-data", "write-only", "not-yet"),
        NoEffect("enable-v2", Switch, NoV2, "false"),
        Only("proxy", ["off"], "only `off` is accepted", "the proxy of the v2 API does not exist; use lutra serve, or a TCP proxy"),
        .. new[] { "failure-wait", "refresh-interval", "dial-timeout", "write-timeout", "read-timeout" }
            .Select(name => new EtcdFlag($"proxy-{name}", Number, "no effect: there is no `--proxy`", Silently)),
        NoEffect("snapshot", Switch, "etcd ignores it too", "true", "false") with { IsRetired = true },
        .. new[]
        {
            "cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "config", "max-retry-attempts", "retry-interval",
            "max-result-buffer", "peer-heartbeat-interval", "peer-election-timeout", "test.coverprofile", "test.outputdir",
        }.Select(name => NoEffect(name, Text, "etcd ignores it too") with { IsRetired = true }),
        NoEffect("force", Switch, "etcd ignores it too") with { IsRetired = true },

        .. Experimental(),
    ];

    /// <summary>The options of <c>lutra serve</c> that are accepted too, because etcd has nothing like them.</summary>
    public static IEnumerable<OptionInfo> Own => OptionTable.All.Where(option => option.ExtendsEtcd).Append(OptionTable.CreateCluster);

    private static readonly Dictionary<string, EtcdFlag> byName = All
        .Concat(Own.Select(option => As(option, option.Help, option is SwitchOption ? Switch : Text)))
        .ToDictionary(flag => flag.Name, StringComparer.Ordinal);

    public static EtcdFlag? Find(string name) => byName.GetValueOrDefault(name);

    /// <summary>Names with which etcd 3.5 and earlier introduced options.</summary>
    private static EtcdFlag[] Experimental() =>
    [
        As("experimental-watch-progress-notify-interval", OptionTable.WatchProgressInterval, "as without `experimental-`", Duration),
        NoEffect("experimental-initial-corrupt-check", Switch, Checked, "true", "false"),
        NoEffect("experimental-corrupt-check-time", Duration, Checked, "0", "0s"),
        NoEffect("experimental-compact-hash-check-enabled", Switch, Checked, "false"),
        NoEffect("experimental-compact-hash-check-time", Duration, Checked),
        NoEffect("experimental-compaction-batch-limit", Number, Compaction),
        NoEffect("experimental-compaction-sleep-interval", Duration, Compaction),
        NoEffect("experimental-warning-apply-duration", Duration, Durations),
        NoEffect("experimental-warning-unary-request-duration", Duration, Durations),
        NoEffect("experimental-downgrade-check-time", Duration, "there are no downgrades"),
        new("experimental-snapshot-catchup-entries", Number, $"no effect: {NoSnapshots}", Silently),
        Learners("experimental-max-learners"),
        As("experimental-peer-skip-client-san-verification", OptionTable.PeerSkipClientSanVerification,
            "as without `experimental-`", Switch),
        NoEffect("experimental-memory-mlock", Switch, "limit swapping in the system instead (MemorySwapMax)", "false"),
        NoEffect("experimental-bootstrap-defrag-threshold-megabytes", Number, "there is nothing to defragment", "0"),
        NoEffect("experimental-enable-lease-checkpoint", Switch, "the remaining time of leases is always stored", "true"),
        NoEffect("experimental-enable-lease-checkpoint-persist", Switch, "the remaining time of leases is always stored", "true"),
        NoEffect("experimental-stop-grpc-service-on-defrag", Switch, "there is nothing to defragment", "true", "false"),
        NoEffect("experimental-txn-mode-write-with-shared-buffer", Switch, "readers always see what was written", "true", "false"),
        NoEffect("experimental-set-member-localaddr", Switch, "the system chooses the address of outgoing connections", "false"),
        NoEffect("experimental-backend-bbolt-freelist-type", Text, "the data is not in a bbolt file"),
        NoEffect("experimental-enable-v2v3", Text, NoV2),
        NoEffect("experimental-enable-distributed-tracing", Switch, NoTracing, "false"),
        .. tracing.Select(name => NoEffect($"experimental-{name}", Text, NoTracing)),
    ];

    // Every unit file and manifest has one of these, so a line in the log would only be noise.
    private static void Silently(EtcdSettings settings, Setting given)
    {
        if (ParseNumber(given.Text) is null)
            settings.Refuse($"{given.Origin} is \"{given.Text}\", but must be a number.");
    }

    private static void Quota(EtcdSettings settings, Setting given)
    {
        if (ParseNumber(given.Text) is not { } bytes)
            settings.Refuse($"{given.Origin} is \"{given.Text}\", but must be a number of bytes.");
        else if (bytes > 0)
            settings.Set(OptionTable.Quota, bytes, given.Origin);
    }

    private static EtcdFlag Learners(string name) => new(name, Number, "the same [1]", (settings, given) =>
    {
        if (ParseNumber(given.Text) is { } count)
            settings.LearnersMax = (int)Math.Clamp(count, 0, int.MaxValue);
        else
            settings.Refuse($"{given.Origin} is \"{given.Text}\", but must be a number.");
    });

    // etcd compares the entries with host names, so others match nothing there either.
    private static void Hosts(EtcdSettings settings, Setting given)
    {
        var hosts = ListOption.Split(given.Text).ToLookup(AllowedHostList.IsValid);
        if (hosts[false].FirstOrDefault() is { } invalid)
            settings.Note($"{given.Origin} has \"{invalid}\". Entries that are not host names have no effect.");
        settings.Set(OptionTable.AllowedHosts, [.. hosts[true]], given.Origin);
    }

    private static void Debug(EtcdSettings settings, Setting given)
    {
        if (given.Text == "true")
            settings.Texts[OptionTable.LogLevel] = given with { Text = "debug" };
    }

    private static void Outputs(EtcdSettings settings, Setting given)
    {
        var outputs = ListOption.Split(given.Text)
            .Select(output => output is "default" or "systemd/journal" ? "stderr" : output).Distinct(StringComparer.Ordinal);
        settings.Set(OptionTable.LogOutputs, [.. outputs], given.Origin);
    }
}
