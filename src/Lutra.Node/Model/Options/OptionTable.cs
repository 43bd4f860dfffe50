using Lutra.Keyspace.Model;
using Lutra.Keyspace.Snapshots;
using Lutra.Storage.Log;
using static Lutra.Node.Model.Options.OptionUnit;

namespace Lutra.Node.Model.Options;

/// <summary>
/// The options of a node and its server: their names in <c>lutra serve</c>, <c>lutra etcd</c> and .NET, their types, defaults, bounds and
/// help. A row is all that an option needs: it is then parsed and validated, and code reads it with <see cref="LutraNodeOptions.Get"/>.
/// Rules that relate several options are in <see cref="NodeOptionRules"/>.
/// </summary>
internal static class OptionTable
{
    /// <summary>An election timeout lasts at least this many heartbeat intervals.</summary>
    public const int ElectionHeartbeatsMin = 5;

    // Declared before the rows, which add themselves to it.
    private static readonly List<OptionInfo> all = [];

    // The node and its cluster.
    public static readonly TextOption Id = new("id", "LABEL", "The node's id, a number or a name")
    { Aliases = ["--node-id", "-node-id", "-n"], Etcd = "name", Property = nameof(LutraNodeOptions.Label), Default = "1" };

    public static readonly TextOption Addr = new("addr", "HOST:PORT", "The address for clients and peers")
    {
        Aliases = ["--http-addr", "-http-addr"],
        Etcd = "advertise-client-urls",
        Property = nameof(LutraNodeOptions.Address),
        Default = "localhost:2379",
    };

    public static readonly TextOption Dir = new("dir", "DIR", "The data directory. Each node uses the subdirectory named by its id")
    { Etcd = "data-dir", Property = nameof(LutraNodeOptions.Directory), Default = "lutra-data", DefaultText = "./lutra-data" };

    public static readonly TextOption LogDir = new(
        "log-dir", "DIR", "The directory of the replicated log, for example on a dedicated disk")
    { Etcd = "wal-dir", DefaultText = "in the node's directory", Setting = "LogDirectory" };

    public static readonly ListOption Peers = new(
        "peers", "The nodes of a new cluster: 1=host:port,2=host:port or host:port,host:port or 2,3")
    { Aliases = ["-c"], Etcd = "initial-cluster", Property = nameof(LutraNodeOptions.Peers), DefaultText = "a single node" };

    public static readonly SwitchOption Join = new("join", "Join an existing cluster")
    { Etcd = "initial-cluster-state=existing", Property = "Join=true", Default = false };

    public static readonly SwitchOption CreateCluster = new(
        "create-cluster",
        "Create an empty cluster even beside an existing one or its data, but never beside a backup. Only for the first start")
    { Property = "CreateCluster=true", Default = false };

    public static readonly SwitchOption AcceptOlderCopy = new(
        "accept-older-copy", "Continue from an older copy of the directory, and lose the writes that no running member has. For one start")
    { Property = "AcceptOlderCopy=true", Default = false, ExtendsEtcd = true };

    public static readonly SwitchOption AutoMembership = new(
        "auto-membership", "Add, replace and remove members as nodes and --peers change. Needs --peer-secret or peer certificates")
    { Property = nameof(LutraNodeOptions.AutoMembership), Default = false };

    public static readonly SwitchOption KeepMajority = new(
        "keep-majority", "After SIGTERM, keep running for as long as the other members need this one for a majority")
    { Default = false, Setting = "KeepMajority" };

    public static readonly NumberOption<int> LeaderPriority = new(
        "leader-priority", "NUMBER", "The healthy voter with the highest priority leads")
    { Property = nameof(LutraNodeOptions.LeaderPriority), Bounds = new(-100, 100), Default = 0, ExtendsEtcd = true };

    public static readonly SwitchOption AvoidSlowNodes = new(
        "avoid-slow-nodes", "Move leadership and clients away from a node that is much slower than the others, or reaches fewer")
    { Property = nameof(LutraNodeOptions.AvoidSlowNodes), Default = true, ExtendsEtcd = true };

    public static readonly TextOption Cluster = new("cluster", "NAME", "The name of the cluster, the same for all nodes")
    { Etcd = "initial-cluster-token", Property = nameof(LutraNodeOptions.ClusterName), Bounds = new(1, 64, Characters), Default = "1" };

    public static readonly NumberOption<int> Port = new("port", "PORT", "Short for --addr=localhost:PORT")
    { Aliases = ["-p"], Bounds = new(1, ushort.MaxValue) };

    public static readonly TextOption RaftAddr = new(
        "raft-addr", "HOST:PORT", "The same as --peer-addr. Without --addr, clients then use localhost:8080 or the next free port");

    public static readonly SwitchOption Sync = new(
        "sync", "At the prompt, a put waits for its result. false: it prints a ticket at once and the result later")
    { Default = true };

    public static readonly SwitchOption Interactive = new("interactive", "Read commands from standard input")
    { DefaultText = "only in the foreground of a terminal" };

    public static readonly TextOption PeerAddr = new("peer-addr", "HOST:PORT", "A separate address for peers")
    { Etcd = "initial-advertise-peer-urls", Property = nameof(LutraNodeOptions.PeerAddress), DefaultText = "the same as --addr" };

    public static readonly TextOption PeerListen = new(
        "peer-listen", "HOST:PORT",
        "Listen for peers at this address instead of --peer-addr, which is then only advertised. May be the client address")
    { Etcd = "listen-peer-urls", Property = nameof(LutraNodeOptions.PeerListenAddress) };

    public static readonly TextOption Listen = new(
        "listen", "HOST:PORT", "Listen at this address instead of --addr, which is then only advertised")
    { Etcd = "listen-client-urls", Property = "LutraServerOptions.Address", Setting = "ClientAddress" };

    public static readonly SwitchOption InsecureListen = new(
        "insecure-listen",
        "Serve other machines without TLS or credentials. Without users, anyone on the network can read and write everything")
    { Property = "LutraServerOptions.InsecureListen", Setting = "InsecureListen", Default = false };

    public static readonly ListOption AllowedHosts = new(
        "allowed-hosts",
        "Host names that browsers may use without TLS, besides localhost, IP addresses and the node's own names. * allows any")
    { Etcd = "host-whitelist", Property = "LutraServerOptions.AllowedHosts", Setting = "AllowedHosts" };

    // Timeouts and sizes.
    public static readonly NumberOption<int> HeartbeatInterval = new(
        "heartbeat-interval", "MILLISECONDS", "The interval between a leader's heartbeats")
    { Property = nameof(LutraNodeOptions.HeartbeatInterval), Bounds = new(10, 10_000, Milliseconds), Default = 100 };

    public static readonly NumberOption<int> ElectionTimeout = new(
        "election-timeout", "MILLISECONDS", "A node starts an election after this time without a leader")
    {
        Property = nameof(LutraNodeOptions.ElectionTimeout),
        Bounds = new(ElectionHeartbeatsMin * HeartbeatInterval.Bounds!.Min, 60_000, Milliseconds),
        Default = 1000,
    };

    public static readonly NumberOption<int> RequestTimeout = new("request-timeout", "MILLISECONDS", "The timeout of requests")
    { Property = nameof(LutraNodeOptions.RequestTimeout), Bounds = new(100, 600_000, Milliseconds), Default = 7000 };

    public static readonly NumberOption<int> MaxRequestBytes = new("max-request-bytes", "SIZE", "The maximum size of a request")
    {
        Property = nameof(LutraNodeOptions.RequestSizeBytesMax),
        Bounds = new(1, KeyspaceLimits.LargeRequestBytesMax, Bytes) { CommandLineMin = 1024 },
        Default = LutraLimits.RequestSizeBytesMax,
    };

    public static readonly NumberOption<long> MemoryLimit = new("memory-limit", "SIZE", "The node's memory limit, such as 512MiB")
    {
        Property = nameof(LutraNodeOptions.MemoryLimitBytes),
        Bounds = new(MemoryBudget.LimitBytesMin, Unit: Bytes) { ZeroMeans = "to derive it from the available memory" },
        DefaultText = "half of a container's memory, two thirds of the machine's, at most 4 GiB",
    };

    public static readonly NumberOption<int> MemtableSize = new(
        "memtable-size", "SIZE", "The size at which a memtable is flushed to disk. A restart replays about as much log")
    {
        Property = nameof(LutraNodeOptions.MemtableBytes),
        Bounds = new(1, Unit: Bytes) { CommandLineMin = 64 * 1024 },
        Default = 16 << 20,
        DefaultText = "16MiB; 8MiB at the lowest memory limit",
    };

    public static readonly NumberOption<long> Quota = new(
        "quota", "SIZE", "The maximum size of the store. Writes are refused beyond it, until enough keys are deleted and compacted")
    {
        Etcd = "quota-backend-bytes",
        Property = nameof(LutraNodeOptions.QuotaBytes),
        Bounds = new(0, Unit: Bytes),
        DefaultText = "0, no limit",
    };

    public static readonly NumberOption<int> SegmentSize = new("segment-size", "SIZE", "The size of a log segment")
    {
        Property = nameof(LutraNodeOptions.SegmentSizeBytes),

        // Smaller segments would have to be extended for requests of the default size.
        Bounds = new(LogOptions.SegmentSizeBytesMin, Unit: Bytes)
        {
            MultipleOf = LogOptions.SegmentSizeStepBytes,
            CommandLineMin = 4 << 20,
        },
        Default = 64 << 20,
        DefaultText = "64MiB; down to 8MiB on a disk of less than 2GiB",
    };

    // The APIs, compaction and the log of the process.
    public static readonly TextOption LogFormat = new("log-format", "plain|json", "The format of the log on standard error")
    { Default = "plain", Choices = ["plain", "json"] };

    public static readonly ListOption ListenMore = new(
        "listen-more", "More addresses for clients: host:port,host:port. With http:// an address has no TLS")
    { Property = "LutraServerOptions.MoreAddresses" };

    public static readonly ListOption ListenMetrics = new(
        "listen-metrics", "Addresses that serve only /metrics, /health, /livez, /readyz and /version. Only https:// ones have TLS")
    { Etcd = "listen-metrics-urls", Property = "LutraServerOptions.MetricsAddresses" };

    public static readonly TextOption AutoCompactionMode = new(
        "auto-compaction-mode", "periodic|revision", "Whether --auto-compaction-retention is a time or a number of revisions")
    { Default = "periodic", Choices = ["periodic", "revision"] };

    public static readonly TextOption AutoCompactionRetention = new(
        "auto-compaction-retention", "HOURS|DURATION|NUMBER",
        "Compact automatically and keep this much history: 1 (hour), 30m, 30d, or a number of revisions")
    {
        Property = nameof(LutraNodeOptions.HistoryRetention),
        Bounds = new(1000, Unit: Duration),
        DefaultText = "30d, except in some upgraded clusters; 0 keeps everything",
    };

    public static readonly NumberOption<long> AutoCompactionSize = new(
        "auto-compaction-size", "SIZE",
        "Compact automatically when the history exceeds about this size, except for the last five minutes")
    {
        Property = nameof(LutraNodeOptions.HistoryRetentionBytes),
        Bounds = new(0, Unit: Bytes),
        DefaultText = "a tenth of the disk or a quarter of the quota, except in some upgraded clusters; 0 is no limit",
        ExtendsEtcd = true,
    };

    public static readonly NumberOption<int> MaxTxnOps = new(
        "max-txn-ops", "NUMBER", "The maximum number of operations in a transaction. Below 128 it limits only the etcd API")
    {
        Property = nameof(LutraNodeOptions.TransactionOperationsMax),
        Bounds = new(1, KeyspaceLimits.LargeOperationsMax),
        Default = LutraLimits.TransactionOperationsMax,
    };

    public static readonly DurationOption WatchProgressInterval = new(
        "watch-progress-interval", "The interval of progress notifications for watches of the etcd API")
    {
        Etcd = "watch-progress-notify-interval",
        Property = "EtcdFaceOptions.WatchProgressInterval",
        Bounds = new(100, Unit: Duration),
        Default = TimeSpan.FromMinutes(10),
    };

    public static readonly DurationOption GrpcKeepaliveInterval = new(
        "grpc-keepalive-interval", "Ping a gRPC connection after it has been idle this long")
    { Property = "EtcdFaceOptions.KeepAliveInterval", Bounds = new(1000, Unit: Duration), Default = TimeSpan.FromHours(2) };

    public static readonly DurationOption GrpcKeepaliveTimeout = new(
        "grpc-keepalive-timeout", "Close the connection if the ping gets no response in this time")
    { Property = "EtcdFaceOptions.KeepAliveTimeout", Bounds = new(1000, Unit: Duration), Default = TimeSpan.FromSeconds(20) };

    public static readonly SwitchOption Console = new(
        "console", "Serve the console for browsers at /console. Where other machines can connect, it needs TLS and authentication")
    { Property = "LutraServerOptions.Console", Default = true };

    public static readonly TextOption LabDir = new(
        "lab-dir", "DIR", "Serve the lab in this directory at /lab, wherever the console is open")
    { DefaultText = "lutra-lab-VERSION beside the program, if it is there" };

    public static readonly TextOption LogLevel = new("log-level", "debug|info|warn|error", "The minimum level of log messages")
    { Default = "info" };

    public static readonly ListOption LogOutputs = new("log-outputs", "Where the log goes: stderr, stdout and files")
    { Default = ["stderr"] };

    public static readonly DurationOption SlowRequestThreshold = new("slow-request-threshold", "Log requests that take longer than this")
    {
        Property = nameof(LutraNodeOptions.SlowRequestThreshold),
        Bounds = new(1, Unit: Duration),
        Default = TimeSpan.FromSeconds(1),
        ExtendsEtcd = true,
    };

    public static readonly TextOption AccessLog = new("access-log", "FILE", "Write a line of JSON for each request to this file")
    { Property = nameof(LutraNodeOptions.AccessLog), DefaultText = "none", ExtendsEtcd = true };

    public static readonly ListOption AccessLogPrefixes = new("access-log-prefixes", "Log only requests for keys with these prefixes")
    { Property = nameof(LutraNodeOptions.AccessLogPrefixes), DefaultText = "all requests", Needs = AccessLog };

    public static readonly NumberOption<long> AccessLogMaxBytes = new("access-log-max-bytes", "SIZE", "Rotate the access log at this size")
    { Property = nameof(LutraNodeOptions.AccessLogMaxBytes), Bounds = new(1024, Unit: Bytes), Default = 64 << 20, Needs = AccessLog };

    public static readonly NumberOption<int> AccessLogMaxFiles = new("access-log-max-files", "NUMBER", "Keep this many rotated access logs")
    { Property = nameof(LutraNodeOptions.AccessLogMaxFiles), Bounds = new(1, 1000), Default = 4, Needs = AccessLog };

    // Continuous backup.
    public static readonly TextOption BackupTo = new(
        "backup-to", "DIR|s3://BUCKET/PREFIX", "Back up every write continuously to this destination, the same for all nodes")
    { Property = "Backup.Destination", DefaultText = "no backup", ExtendsEtcd = true };

    public static readonly DurationOption BackupRetention = new(
        "backup-retention", "How far back the backup can be restored, such as 36h or 30d")
    { Property = "Backup.Retention", Bounds = new(1000, Unit: Duration), Default = TimeSpan.FromDays(7), Needs = BackupTo };

    public static readonly TextOption BackupKeyFile = new(
        "backup-key-file", "FILE", "Encrypt and authenticate the backup with the key in this file, which has at least 32 random bytes")
    { Property = "Backup.KeyFile", Needs = BackupTo, IsSecret = true };

    public static readonly DurationOption BackupVerifyInterval = new(
        "backup-verify-interval",
        "Verify the backup with a test restore this often, such as 1d. Needs free disk space for twice the size of the store")
    { Property = "Backup.VerifyInterval", Bounds = new(1000, Unit: Duration), DefaultText = "never", Needs = BackupTo };

    // Following another store.
    public static readonly ListOption Follow = new(
        "follow", "Be a read-only standby of the etcd at these endpoints, separated by commas, until 'lutra follow takeover'")
    { Setting = "Follow.Endpoints", ExtendsEtcd = true };

    public static readonly TextOption FollowUser = new("follow-user", "NAME:PASSWORD", "A user of the source that has the role root")
    { Setting = "Follow.User", Needs = Follow, IsSecret = true };

    public static readonly TextOption FollowUserFile = new("follow-user-file", "FILE", "Read --follow-user from this file")
    { FileOf = FollowUser, Needs = Follow };

    public static readonly TextOption FollowCaCert = new(
        "follow-cacert", "FILE", "The CA that must have signed the source's certificates")
    { Setting = "Follow.CaFile", Needs = Follow };

    public static readonly TextOption FollowCert = new("follow-cert", "FILE", "The client certificate for the source")
    { Setting = "Follow.CertFile", Needs = Follow };

    public static readonly TextOption FollowKey = new("follow-key", "FILE", "The private key of --follow-cert")
    { Setting = "Follow.KeyFile", Needs = Follow };

    public static readonly DurationOption FollowCompareInterval = new(
        "follow-compare-interval", "How often the hashes are compared with the source, which reads all its data for that")
    {
        Bounds = new(1000, 30L * 24 * 60 * 60 * 1000, Duration),
        Default = TimeSpan.FromHours(1),
        Setting = "Follow.CompareInterval",
        Needs = Follow,
    };

    public static readonly ListOption TakeoverListen = new(
        "takeover-listen", "Addresses of the source on this machine. After a takeover the node listens there once they are free")
    { Setting = "Follow.TakeoverAddresses", ExtendsEtcd = true };

    // TLS, named as in etcd.
    public static readonly TextOption CertFile = new(
        "cert-file", "FILE", "Use TLS with this certificate and its intermediate certificates, as PEM")
    { Property = "ServerTlsOptions.Files.CertificateFile", Setting = "CertFile" };

    public static readonly TextOption KeyFile = new("key-file", "FILE", "The private key of --cert-file")
    { Property = "ServerTlsOptions.Files.KeyFile", Setting = "KeyFile" };

    public static readonly TextOption TrustedCaFile = new("trusted-ca-file", "FILE", "The CAs of client certificates")
    { Property = "ServerTlsOptions.Files.TrustedCaFile", Setting = "TrustedCaFile" };

    public static readonly SwitchOption ClientCertAuth = new(
        "client-cert-auth", "Require client certificates signed by --trusted-ca-file")
    { Property = "ServerTlsOptions.ClientCertificateRequired", Setting = "ClientCertAuth", Default = false };

    public static readonly TextOption ClientCrlFile = new(
        "client-crl-file", "FILE", "The revocation list (CRL) of client certificates")
    { Needs = TrustedCaFile };

    public static readonly ListOption ClientCertAllowedHostname = new(
        "client-cert-allowed-hostname", "Host names, one of which a client certificate must cover")
    { Property = "ServerTlsOptions.AllowedClientHosts", DefaultText = "any", Needs = TrustedCaFile };

    public static readonly TextOption PeerSecret = new(
        "peer-secret", "SECRET",
        "A secret that all nodes share, for mutual TLS between them without certificates. 'lutra cert secret' generates one")
    { Property = nameof(LutraNodeOptions.PeerSecret), IsSecret = true };

    public static readonly TextOption PeerSecretFile = new("peer-secret-file", "FILE", "Read --peer-secret from this file")
    { FileOf = PeerSecret };

    public static readonly TextOption PeerCertFile = new(
        "peer-cert-file", "FILE", "The node's certificate for connections between peers");

    public static readonly TextOption PeerKeyFile = new("peer-key-file", "FILE", "The private key of --peer-cert-file");

    public static readonly TextOption PeerClientCertFile = new(
        "peer-client-cert-file", "FILE", "The certificate that the node presents when it connects to peers")
    { DefaultText = "--peer-cert-file", Needs = PeerCertFile };

    public static readonly TextOption PeerClientKeyFile = new(
        "peer-client-key-file", "FILE", "The private key of --peer-client-cert-file");

    public static readonly TextOption PeerTrustedCaFile = new("peer-trusted-ca-file", "FILE", "The CAs of peer certificates")
    { Property = "PeerTls.Files.TrustedCaFile", Setting = "PeerCaFile", Needs = PeerCertFile };

    public static readonly TextOption PeerCrlFile = new("peer-crl-file", "FILE", "The revocation list (CRL) of peer certificates")
    { Needs = PeerCertFile };

    public static readonly ListOption PeerCertAllowedCn = new(
        "peer-cert-allowed-cn", "Allowed common names in peer certificates")
    { Property = "PeerTls.AllowedCommonNames", DefaultText = "any", Needs = PeerCertFile };

    public static readonly ListOption PeerCertAllowedHostname = new(
        "peer-cert-allowed-hostname", "Host names, one of which a peer certificate must cover")
    { DefaultText = "the peer's own address", Needs = PeerCertFile };

    public static readonly SwitchOption PeerSkipClientSanVerification = new(
        "peer-skip-client-san-verification", "Accept peer certificates that do not cover the peer's address")
    { Default = false };

    public static readonly SwitchOption AutoTls = new(
        "auto-tls", "Use TLS with a generated certificate. Identities are not verified, so it is only for tests")
    { Default = false };

    public static readonly SwitchOption PeerAutoTls = new("peer-auto-tls", "Use a generated certificate for peer connections")
    { DefaultText = "as --auto-tls, unless there is --peer-cert-file or --peer-secret" };

    public static readonly NumberOption<int> SelfSignedCertValidity = new(
        "self-signed-cert-validity", "YEARS",
        "The validity of the generated certificate in years. It is renewed at startup during its last month")
    { Bounds = new(1, 100), Default = 1 };

    public static readonly TextOption TlsMinVersion = new("tls-min-version", "TLS1.2|TLS1.3", "The lowest accepted version of TLS")
    { DefaultText = "the system's" };

    public static readonly TextOption TlsMaxVersion = new("tls-max-version", "TLS1.2|TLS1.3", "The highest accepted version of TLS")
    { DefaultText = "the system's" };

    public static readonly ListOption CipherSuites = new(
        "cipher-suites", "The accepted cipher suites of TLS 1.2, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
    { DefaultText = "the system's" };

    // Authentication.
    public static readonly NumberOption<int> BcryptCost = new("bcrypt-cost", "NUMBER", "The bcrypt cost of password hashes")
    { Property = nameof(LutraNodeOptions.BcryptCost), Bounds = new(4, 31), Default = 10 };

    public static readonly TextOption AuthToken = new(
        "auth-token", "KIND", "The kind of login tokens: simple, or jwt,sign-method=RS256,... (docs/operating/users.md)")
    { Property = "AuthOptions.Jwt", Default = "simple" };

    public static readonly NumberOption<int> AuthTokenTtl = new(
        "auth-token-ttl", "SECONDS", "Simple tokens expire after this time without use")
    { Property = nameof(LutraNodeOptions.TokenTtl), Bounds = new(1, Unit: Seconds), Default = 300 };

    public static readonly TextOption InitialRootPassword = new(
        "initial-root-password", "PASSWORD",
        "If authentication is disabled at startup, give the user root this password and enable it before serving clients")
    { Setting = "InitialRootPassword", ExtendsEtcd = true, IsSecret = true };

    public static readonly TextOption InitialRootPasswordFile = new(
        "initial-root-password-file", "FILE", "Read --initial-root-password from this file")
    { FileOf = InitialRootPassword, ExtendsEtcd = true };

    // Only the commands that restore a node have these.
    public static readonly SwitchOption SkipHashCheck = new(
        "skip-hash-check", "Accept an etcd file without a hash at its end, such as a copy of member/snap/db")
    { Property = "RestoreOptions.SkipHashCheck", IsOfNode = false };

    public static readonly NumberOption<long> RevisionJump = new(
        "revision-jump", "NUMBER",
        "Raise the revision by this much, which must exceed the writes since the restored state; 0: there were none. "
        + "The same for all nodes. By default the revision follows from the current time")
    { Property = "RestoreOptions.RevisionJump", Bounds = new(0, StateImport.RevisionJumpMax), IsOfNode = false };

    public static readonly TextOption Timeline = new(
        "timeline", "ID", "The id of a timeline, or a prefix of it, as 'lutra backup list' shows it")
    { Property = "BackupRestoreOptions.Timeline", IsOfNode = false };

    public static readonly TextOption RestoreTime = new("at", "TIME", "The state at this time")
    { Property = "BackupRestoreOptions.Time", IsOfNode = false };

    public static readonly NumberOption<long> RestoreRevision = new("revision", "NUMBER", "The state at this revision")
    { Property = "BackupRestoreOptions.Revision", IsOfNode = false };

    public static readonly NumberOption<long> RestoreIndex = new("index", "NUMBER", "The state at this log index, which a restore prints")
    { Property = "BackupRestoreOptions.Index", IsOfNode = false };

    public static readonly TextOption RestoreKeyFile = new("key-file", "FILE", "The key of an encrypted backup. Also LUTRA_BACKUP_KEY_FILE")
    { Property = BackupKeyFile.Property, IsOfNode = false };

    /// <summary>The options of <c>lutra serve</c>, in the order of its help.</summary>
    public static IEnumerable<OptionInfo> All => all.Where(option => option.IsOfNode);

    /// <summary>Returns the index of a new row.</summary>
    public static int Add(OptionInfo option)
    {
        all.Add(option);
        return all.Count - 1;
    }
}
