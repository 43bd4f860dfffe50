using Lutra.Keyspace;
using Lutra.Keyspace.Snapshots;
using Lutra.Storage.Log;
using static Lutra.Node.OptionUnit;

namespace Lutra.Node;

/// <summary>
/// The options of a node and its server: their names in <c>lutra serve</c>, <c>lutra etcd</c> and .NET, their bounds, and their help.
/// Rules that relate several options are in <see cref="NodeOptionRules"/>.
/// </summary>
internal static class OptionTable
{
    /// <summary>An election timeout lasts at least this many heartbeat intervals.</summary>
    public const int ElectionHeartbeatsMin = 5;

    private const string Switch = "true|false";

    // Declared before the rows, which add themselves to it.
    private static readonly List<OptionInfo> all = [];

    // The node and its cluster.
    public static readonly OptionInfo Id = Add(new("id", "LABEL", "The node's id, a number or a name")
    { Aliases = ["--node-id", "-node-id", "-n"], Etcd = "name", Property = nameof(LutraNodeOptions.Label), Default = "1" });

    public static readonly OptionInfo Addr = Add(new("addr", "HOST:PORT", "The address for clients and peers")
    {
        Aliases = ["--http-addr", "-http-addr"],
        Etcd = "advertise-client-urls",
        Property = nameof(LutraNodeOptions.Address),
        Default = "localhost:2379",
    });

    public static readonly OptionInfo Dir = Add(new("dir", "DIR", "The data directory. Each node uses the subdirectory named by its id")
    { Etcd = "data-dir", Property = nameof(LutraNodeOptions.Directory), Default = "./lutra-data" });

    public static readonly OptionInfo LogDir = Add(new(
        "log-dir", "DIR", "The directory of the replicated log, for example on a dedicated disk")
    { Etcd = "wal-dir", Default = "in the node's directory" });

    public static readonly OptionInfo Peers = Add(new(
        "peers", "LIST", "The nodes of a new cluster: 1=host:port,2=host:port or host:port,host:port or 2,3")
    { Aliases = ["-c"], Etcd = "initial-cluster", Property = nameof(LutraNodeOptions.Peers), Default = "a single node" });

    public static readonly OptionInfo Join = Add(new("join", Switch, "Join an existing cluster")
    { Etcd = "initial-cluster-state=existing", Property = "Join=true", Default = "false" });

    public static readonly OptionInfo CreateCluster = Add(new(
        "create-cluster", Switch, "Create a cluster even if members of an existing one dial this address. Only for the first start")
    { Property = "CreateCluster=true", Default = "false" });

    public static readonly OptionInfo AutoMembership = Add(new(
        "auto-membership", Switch, "Add, replace and remove members as nodes and --peers change. Needs --peer-secret or peer certificates")
    { Property = nameof(LutraNodeOptions.AutoMembership), Default = "false" });

    public static readonly OptionInfo KeepMajority = Add(new(
        "keep-majority", Switch, "After SIGTERM, keep running for as long as the other members need this one for a majority")
    { Default = "false" });

    public static readonly OptionInfo LeaderPriority = Add(new(
        "leader-priority", "NUMBER", "The healthy voter with the highest priority leads")
    { Property = nameof(LutraNodeOptions.LeaderPriority), Bounds = new(-100, 100), Default = "0" });

    public static readonly OptionInfo Cluster = Add(new("cluster", "NAME", "The name of the cluster, the same for all nodes")
    { Etcd = "initial-cluster-token", Property = nameof(LutraNodeOptions.ClusterName), Bounds = new(1, 64, Characters), Default = "1" });

    public static readonly OptionInfo Port = Add(new("port", "PORT", "Short for --addr=localhost:PORT")
    { Aliases = ["-p"], Bounds = new(1, ushort.MaxValue) });

    public static readonly OptionInfo RaftAddr = Add(new(
        "raft-addr", "HOST:PORT", "The same as --peer-addr. Without --addr, clients then use localhost:8080 or the next free port"));

    public static readonly OptionInfo Sync = Add(new(
        "sync", Switch, "At the prompt, a put waits for its result. false: it prints a ticket at once and the result later")
    { Default = "true" });

    public static readonly OptionInfo Interactive = Add(new("interactive", Switch, "Read commands from standard input")
    { Default = "only in the foreground of a terminal" });

    public static readonly OptionInfo PeerAddr = Add(new("peer-addr", "HOST:PORT", "A separate address for peers")
    { Etcd = "initial-advertise-peer-urls", Property = nameof(LutraNodeOptions.PeerAddress), Default = "the same as --addr" });

    public static readonly OptionInfo PeerListen = Add(new(
        "peer-listen", "HOST:PORT",
        "Listen for peers at this address instead of --peer-addr, which is then only advertised. May be the client address")
    { Etcd = "listen-peer-urls", Property = nameof(LutraNodeOptions.PeerListenAddress) });

    public static readonly OptionInfo Listen = Add(new(
        "listen", "HOST:PORT", "Listen at this address instead of --addr, which is then only advertised")
    { Etcd = "listen-client-urls", Property = "LutraServerOptions.Address", Setting = "ClientAddress" });

    public static readonly OptionInfo InsecureListen = Add(new(
        "insecure-listen", Switch,
        "Allow connections from other machines without TLS, so that anyone on the network can read and write everything")
    { Property = "LutraServerOptions.InsecureListen", Setting = "InsecureListen", Default = "false" });

    public static readonly OptionInfo AllowedHosts = Add(new(
        "allowed-hosts", "LIST",
        "Host names that browsers may use without TLS, besides localhost, IP addresses and the node's own names. * allows any")
    { Etcd = "host-whitelist", Property = "LutraServerOptions.AllowedHosts", Setting = "AllowedHosts" });

    // Timeouts and sizes.
    public static readonly OptionInfo HeartbeatInterval = Add(new(
        "heartbeat-interval", "MILLISECONDS", "The interval between a leader's heartbeats")
    { Property = nameof(LutraNodeOptions.HeartbeatIntervalMillis), Bounds = new(10, 10_000, Milliseconds), Default = "100" });

    public static readonly OptionInfo ElectionTimeout = Add(new(
        "election-timeout", "MILLISECONDS", "A node starts an election after this time without a leader")
    {
        Property = nameof(LutraNodeOptions.ElectionTimeoutMillis),
        Bounds = new(ElectionHeartbeatsMin * HeartbeatInterval.Bounds!.Min, 60_000, Milliseconds),
        Default = "1000",
    });

    public static readonly OptionInfo RequestTimeout = Add(new("request-timeout", "MILLISECONDS", "The timeout of requests")
    { Property = nameof(LutraNodeOptions.RequestTimeoutMillis), Bounds = new(100, 600_000, Milliseconds), Default = "7000" });

    public static readonly OptionInfo MaxRequestBytes = Add(new("max-request-bytes", "SIZE", "The maximum size of a request")
    {
        Property = nameof(LutraNodeOptions.RequestSizeBytesMax),
        Bounds = new(1, KeyspaceLimits.LargeRequestBytesMax, Bytes) { CommandLineMin = 1024 },
        Default = "1536KiB",
    });

    public static readonly OptionInfo MemoryLimit = Add(new("memory-limit", "SIZE", "The node's memory limit, such as 512MiB")
    {
        Property = nameof(LutraNodeOptions.MemoryLimitBytes),
        Bounds = new(MemoryBudget.LimitBytesMin, Unit: Bytes) { ZeroMeans = "to derive it from the available memory" },
        Default = "half of a container's memory, two thirds of the machine's, at most 4 GiB",
    });

    public static readonly OptionInfo MemtableSize = Add(new(
        "memtable-size", "SIZE", "The size at which a memtable is flushed to disk. A restart replays about as much log")
    {
        Property = nameof(LutraNodeOptions.MemtableBytes),
        Bounds = new(1, Unit: Bytes) { CommandLineMin = 64 * 1024 },
        Default = "16MiB; 8MiB at the lowest memory limit",
    });

    public static readonly OptionInfo Quota = Add(new(
        "quota", "SIZE", "The maximum size of the store. Writes are refused beyond it, until enough keys are deleted and compacted")
    {
        Etcd = "quota-backend-bytes",
        Property = nameof(LutraNodeOptions.QuotaBytes),
        Bounds = new(0, Unit: Bytes),
        Default = "0, no limit",
    });

    public static readonly OptionInfo SegmentSize = Add(new("segment-size", "SIZE", "The size of a log segment")
    {
        Property = nameof(LutraNodeOptions.SegmentSizeBytes),

        // Smaller segments would have to be extended for requests of the default size.
        Bounds = new(LogOptions.SegmentSizeBytesMin, Unit: Bytes)
        {
            MultipleOf = LogOptions.SegmentSizeStepBytes,
            CommandLineMin = 4 << 20,
        },
        Default = "64MiB",
    });

    // The APIs, compaction and the log of the process.
    public static readonly OptionInfo LogFormat = Add(new("log-format", "plain|json", "The format of the log on standard error")
    { Default = "plain" });

    public static readonly OptionInfo ListenMore = Add(new(
        "listen-more", "LIST", "More addresses for clients: host:port,host:port. With http:// an address has no TLS"));

    public static readonly OptionInfo ListenMetrics = Add(new(
        "listen-metrics", "LIST", "Addresses that serve only /metrics, /health, /livez and /readyz. Only https:// ones have TLS")
    { Etcd = "listen-metrics-urls" });

    public static readonly OptionInfo AutoCompactionMode = Add(new(
        "auto-compaction-mode", "periodic|revision", "Whether --auto-compaction-retention is a time or a number of revisions")
    { Default = "periodic" });

    public static readonly OptionInfo AutoCompactionRetention = Add(new(
        "auto-compaction-retention", "HOURS|DURATION|NUMBER",
        "Compact automatically and keep this much history: 1 (hour), 30m, or a number of revisions")
    { Property = nameof(LutraNodeOptions.HistoryRetention), Bounds = new(1000, Unit: Duration), Default = "0, off" });

    public static readonly OptionInfo MaxTxnOps = Add(new(
        "max-txn-ops", "NUMBER", "The maximum number of operations in a transaction. Below 128 it limits only the etcd API")
    { Property = nameof(LutraNodeOptions.TransactionOperationsMax), Bounds = new(1, KeyspaceLimits.LargeOperationsMax), Default = "128" });

    public static readonly OptionInfo WatchProgressInterval = Add(new(
        "watch-progress-interval", "DURATION", "The interval of progress notifications for watches of the etcd API")
    { Etcd = "watch-progress-notify-interval", Bounds = new(100, Unit: Duration), Default = "10m" });

    public static readonly OptionInfo GrpcKeepaliveInterval = Add(new(
        "grpc-keepalive-interval", "DURATION", "Ping a gRPC connection after it has been idle this long")
    { Bounds = new(1000, Unit: Duration), Default = "2h" });

    public static readonly OptionInfo GrpcKeepaliveTimeout = Add(new(
        "grpc-keepalive-timeout", "DURATION", "Close the connection if the ping gets no response in this time")
    { Bounds = new(1000, Unit: Duration), Default = "20s" });

    public static readonly OptionInfo Console = Add(new(
        "console", Switch, "Serve the console for browsers at /console. Where other machines can connect, it needs TLS and authentication")
    { Default = "true" });

    public static readonly OptionInfo LabDir = Add(new(
        "lab-dir", "DIR", "Serve the lab in this directory at /lab, wherever the console is open")
    { Default = "lutra-lab-VERSION beside the program, if it is there" });

    public static readonly OptionInfo LogLevel = Add(new("log-level", "debug|info|warn|error", "The minimum level of log messages")
    { Default = "info" });

    public static readonly OptionInfo LogOutputs = Add(new("log-outputs", "LIST", "Where the log goes: stderr, stdout and files")
    { Default = "stderr" });

    // Continuous backup.
    public static readonly OptionInfo BackupTo = Add(new(
        "backup-to", "DIR|s3://BUCKET/PREFIX", "Back up every write continuously to this destination, the same for all nodes")
    { Property = "Backup.Destination", Default = "no backup" });

    public static readonly OptionInfo BackupRetention = Add(new(
        "backup-retention", "DURATION", "How far back the backup can be restored, such as 36h or 30d")
    { Property = "Backup.Retention", Bounds = new(1000, Unit: Duration), Default = "7d" });

    public static readonly OptionInfo BackupKeyFile = Add(new(
        "backup-key-file", "FILE", "Encrypt and authenticate the backup with the key in this file, which has at least 32 random bytes")
    { Property = "Backup.KeyFile" });

    public static readonly OptionInfo BackupVerifyInterval = Add(new(
        "backup-verify-interval", "DURATION",
        "The leader verifies the backup with a test restore this often, such as 1d. It needs disk space for two more copies of the store")
    { Property = "Backup.VerifyInterval", Bounds = new(1000, Unit: Duration), Default = "never" });

    // Following another store.
    public static readonly OptionInfo Follow = Add(new(
        "follow", "LIST", "Be a read-only copy of the etcd at these endpoints, separated by commas, until 'lutra follow takeover'"));

    public static readonly OptionInfo FollowUser = Add(new("follow-user", "NAME:PASSWORD", "A user of the source that has the role root"));

    public static readonly OptionInfo FollowUserFile = Add(new("follow-user-file", "FILE", "Read --follow-user from this file"));

    public static readonly OptionInfo FollowCaCert = Add(new(
        "follow-cacert", "FILE", "The CA that must have signed the source's certificates"));

    public static readonly OptionInfo FollowCert = Add(new("follow-cert", "FILE", "The client certificate for the source"));

    public static readonly OptionInfo FollowKey = Add(new("follow-key", "FILE", "The private key of --follow-cert"));

    public static readonly OptionInfo FollowCompareInterval = Add(new(
        "follow-compare-interval", "DURATION", "How often the hashes are compared with the source, which reads all its data for that")
    { Bounds = new(1000, 30L * 24 * 60 * 60 * 1000, Duration), Default = "1h" });

    public static readonly OptionInfo TakeoverListen = Add(new(
        "takeover-listen", "LIST", "Addresses of the source on this machine. After a takeover the node listens there once they are free"));

    // TLS, named as in etcd.
    public static readonly OptionInfo CertFile = Add(new(
        "cert-file", "FILE", "Use TLS with this certificate and its intermediate certificates, as PEM")
    { Property = "ServerTlsOptions.Files.CertificateFile", Setting = "CertFile" });

    public static readonly OptionInfo KeyFile = Add(new("key-file", "FILE", "The private key of --cert-file")
    { Property = "ServerTlsOptions.Files.KeyFile", Setting = "KeyFile" });

    public static readonly OptionInfo TrustedCaFile = Add(new("trusted-ca-file", "FILE", "The CAs of client certificates")
    { Property = "ServerTlsOptions.Files.TrustedCaFile", Setting = "TrustedCaFile" });

    public static readonly OptionInfo ClientCertAuth = Add(new(
        "client-cert-auth", Switch, "Require client certificates signed by --trusted-ca-file")
    { Property = "ServerTlsOptions.ClientCertificateRequired", Default = "false" });

    public static readonly OptionInfo ClientCrlFile = Add(new(
        "client-crl-file", "FILE", "The revocation list (CRL) of client certificates"));

    public static readonly OptionInfo ClientCertAllowedHostname = Add(new(
        "client-cert-allowed-hostname", "LIST", "Host names, one of which a client certificate must cover")
    { Property = "ServerTlsOptions.AllowedClientHosts", Default = "any" });

    public static readonly OptionInfo PeerSecret = Add(new(
        "peer-secret", "SECRET",
        "A secret that all nodes share, for mutual TLS between them without certificates. 'lutra cert secret' generates one")
    { Property = nameof(LutraNodeOptions.PeerSecret) });

    public static readonly OptionInfo PeerSecretFile = Add(new("peer-secret-file", "FILE", "Read --peer-secret from this file"));

    public static readonly OptionInfo PeerCertFile = Add(new(
        "peer-cert-file", "FILE", "The node's certificate for connections between peers"));

    public static readonly OptionInfo PeerKeyFile = Add(new("peer-key-file", "FILE", "The private key of --peer-cert-file"));

    public static readonly OptionInfo PeerClientCertFile = Add(new(
        "peer-client-cert-file", "FILE", "The certificate that the node presents when it connects to peers")
    { Default = "--peer-cert-file" });

    public static readonly OptionInfo PeerClientKeyFile = Add(new(
        "peer-client-key-file", "FILE", "The private key of --peer-client-cert-file"));

    public static readonly OptionInfo PeerTrustedCaFile = Add(new("peer-trusted-ca-file", "FILE", "The CAs of peer certificates"));

    public static readonly OptionInfo PeerCrlFile = Add(new("peer-crl-file", "FILE", "The revocation list (CRL) of peer certificates"));

    public static readonly OptionInfo PeerCertAllowedCn = Add(new(
        "peer-cert-allowed-cn", "LIST", "Allowed common names in peer certificates")
    { Default = "any" });

    public static readonly OptionInfo PeerCertAllowedHostname = Add(new(
        "peer-cert-allowed-hostname", "LIST", "Host names, one of which a peer certificate must cover")
    { Default = "the peer's own address" });

    public static readonly OptionInfo PeerSkipClientSanVerification = Add(new(
        "peer-skip-client-san-verification", Switch, "Accept peer certificates that do not cover the peer's address")
    { Default = "false" });

    public static readonly OptionInfo AutoTls = Add(new(
        "auto-tls", Switch, "Use TLS with a generated certificate. Identities are not verified, so it is only for tests")
    { Default = "false" });

    public static readonly OptionInfo PeerAutoTls = Add(new("peer-auto-tls", Switch, "Use a generated certificate for peer connections")
    { Default = "as --auto-tls, unless there is --peer-cert-file or --peer-secret" });

    public static readonly OptionInfo SelfSignedCertValidity = Add(new(
        "self-signed-cert-validity", "YEARS",
        "The validity of the generated certificate in years. It is renewed at startup during its last month")
    { Bounds = new(1, 100), Default = "1" });

    public static readonly OptionInfo TlsMinVersion = Add(new("tls-min-version", "TLS1.2|TLS1.3", "The lowest accepted version of TLS")
    { Default = "the system's" });

    public static readonly OptionInfo TlsMaxVersion = Add(new("tls-max-version", "TLS1.2|TLS1.3", "The highest accepted version of TLS")
    { Default = "the system's" });

    public static readonly OptionInfo CipherSuites = Add(new(
        "cipher-suites", "LIST", "The accepted cipher suites of TLS 1.2, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
    { Default = "the system's" });

    // Authentication.
    public static readonly OptionInfo BcryptCost = Add(new("bcrypt-cost", "NUMBER", "The bcrypt cost of password hashes")
    { Property = nameof(LutraNodeOptions.BcryptCost), Bounds = new(4, 31), Default = "10" });

    public static readonly OptionInfo AuthToken = Add(new(
        "auth-token", "KIND", "The kind of login tokens: simple, or jwt,sign-method=RS256,... (docs/operating/auth.md)")
    { Property = "AuthOptions.Jwt", Default = "simple" });

    public static readonly OptionInfo AuthTokenTtl = Add(new(
        "auth-token-ttl", "SECONDS", "Simple tokens expire after this time without use")
    { Property = nameof(LutraNodeOptions.TokenTtlSeconds), Bounds = new(1, Unit: Seconds), Default = "300" });

    public static readonly OptionInfo InitialRootPassword = Add(new(
        "initial-root-password", "PASSWORD",
        "If authentication is disabled at startup, give the user root this password and enable it before serving clients"));

    public static readonly OptionInfo InitialRootPasswordFile = Add(new(
        "initial-root-password-file", "FILE", "Read --initial-root-password from this file"));

    // Only the commands that restore a node have these.
    public static readonly OptionInfo SkipHashCheck = new(
        "skip-hash-check", Switch, "Accept an etcd file without a hash at its end, such as a copy of member/snap/db")
    { Property = "RestoreOptions.SkipHashCheck" };

    public static readonly OptionInfo RevisionJump = new(
        "revision-jump", "NUMBER",
        "Raise the revision by this much, which must exceed the writes since the restored state; 0: there were none. "
        + "The same for all nodes. By default the revision becomes the current time in microseconds")
    { Property = "RestoreOptions.RevisionJump", Bounds = new(0, StateImport.RevisionJumpMax) };

    /// <summary>The options of <c>lutra serve</c>, in the order of its help.</summary>
    public static IReadOnlyList<OptionInfo> All => all;

    private static OptionInfo Add(OptionInfo option)
    {
        all.Add(option);
        return option;
    }
}
