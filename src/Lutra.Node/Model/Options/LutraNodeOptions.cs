using System.Text;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Tls;

namespace Lutra;

/// <summary>The settings of a node.</summary>
public sealed record LutraNodeOptions
{
    private OptionValues values = OptionValues.Empty;

    /// <summary>
    /// The node's id: an integer, or a name of letters, digits, '.', '_' and '-'. Names its folder below <see cref="Directory"/>. Option:
    /// --id.
    /// </summary>
    public string Label { get => Get(OptionTable.Id)!; init => Set(OptionTable.Id, value); }

    /// <summary>Whether the id was set by the user. Only then is it compared with what other nodes expect.</summary>
    internal bool LabelGiven { get; init; }

    /// <summary>A name that all members share, so that nodes of two clusters do not connect by mistake. Option: --cluster.</summary>
    public string ClusterName { get => Get(OptionTable.Cluster)!; init => Set(OptionTable.Cluster, value); }

    /// <summary>Contains one folder per node id. Option: --dir.</summary>
    public string Directory { get => Get(OptionTable.Dir)!; init => Set(OptionTable.Dir, value); }

    /// <summary>Keeps the data in memory instead of <see cref="Directory"/>, until the node stops. For tests, and only without peers.</summary>
    public bool InMemory { get; init; }

    /// <summary>Where clients reach this node, as host:port. Option: --addr.</summary>
    public string Address { get => Get(OptionTable.Addr)!; init => Set(OptionTable.Addr, value); }

    /// <summary>Where peers reach this node, as host:port; null: <see cref="Address"/>. Option: --peer-addr.</summary>
    public string? PeerAddress { get => Get(OptionTable.PeerAddr); init => Set(OptionTable.PeerAddr, value); }

    /// <summary>The nodes of the cluster: id=host:port, host:port, or ids alone. Empty: a cluster of one node. Option: --peers.</summary>
    public IReadOnlyList<string> Peers { get => Get(OptionTable.Peers); init => Set(OptionTable.Peers, value); }

    /// <summary>Join an existing cluster. Option: --join.</summary>
    public bool Join { get => Get(OptionTable.Join); init => Set(OptionTable.Join, value); }

    /// <summary>
    /// An empty node creates a cluster even if members of an existing one dial its address, but not if its backup has data. Only for the
    /// first start: a node that keeps this setting and loses its directory may serve a second, empty cluster. Option: --create-cluster.
    /// </summary>
    public bool CreateCluster { get => Get(OptionTable.CreateCluster); init => Set(OptionTable.CreateCluster, value); }

    /// <summary>
    /// A node on an older copy of its directory does not wait for all other members. Acknowledged writes that no running member has are
    /// lost, so set this only until the cluster serves again. With automatic membership, a node with writes that the serving majority
    /// lacks moves its data aside and joins again. Option: --accept-older-copy.
    /// </summary>
    public bool AcceptOlderCopy { get => Get(OptionTable.AcceptOlderCopy); init => Set(OptionTable.AcceptOlderCopy, value); }

    /// <summary>
    /// The members follow the running nodes: a node with an empty directory joins or replaces its predecessor, a removed one discards its
    /// data and joins again, and a member that is down and no longer in <see cref="Peers"/> is removed. Requires <see cref="PeerSecret"/> or
    /// <see cref="PeerTls"/>. Option: --auto-membership.
    /// </summary>
    public bool AutoMembership { get => Get(OptionTable.AutoMembership); init => Set(OptionTable.AutoMembership, value); }

    /// <summary>
    /// From -100 to 100. A leader transfers leadership to a healthy voter with a higher priority. Option: --leader-priority.
    /// </summary>
    public int LeaderPriority { get => Get(OptionTable.LeaderPriority); init => Set(OptionTable.LeaderPriority, value); }

    /// <summary>
    /// Whether this node gives up leadership, and tells clients to prefer another node, while it is much slower than the others or reaches
    /// fewer members. Default: true. Option: --avoid-slow-nodes.
    /// </summary>
    public bool AvoidSlowNodes { get => Get(OptionTable.AvoidSlowNodes); init => Set(OptionTable.AvoidSlowNodes, value); }

    /// <summary>
    /// The time between a leader's heartbeats. A shorter one detects failures sooner and costs more. Default: 100 milliseconds. Option:
    /// --heartbeat-interval.
    /// </summary>
    public TimeSpan HeartbeatInterval
    {
        get => TimeSpan.FromMilliseconds(HeartbeatIntervalMillis);
        init => HeartbeatIntervalMillis = RoundUp(value.TotalMilliseconds);
    }

    /// <summary>
    /// A node starts an election after this time without a leader, or up to twice that at random. At least 5 heartbeats. Default: 1 second.
    /// Option: --election-timeout.
    /// </summary>
    public TimeSpan ElectionTimeout
    {
        get => TimeSpan.FromMilliseconds(ElectionTimeoutMillis);
        init => ElectionTimeoutMillis = RoundUp(value.TotalMilliseconds);
    }

    /// <summary>The node's server logs requests that take longer. Default: 1 second. Option: --slow-request-threshold.</summary>
    public TimeSpan SlowRequestThreshold
    {
        get => Get(OptionTable.SlowRequestThreshold);
        init => Set(OptionTable.SlowRequestThreshold, value);
    }

    /// <summary>
    /// After this time an unanswered write ends as unknown, and a read as unavailable. Default: 7 seconds. Option: --request-timeout.
    /// </summary>
    public TimeSpan RequestTimeout
    {
        get => TimeSpan.FromMilliseconds(RequestTimeoutMillis);
        init => RequestTimeoutMillis = RoundUp(value.TotalMilliseconds);
    }

    /// <summary>The maximum number of client requests in progress; more are refused as overloaded.</summary>
    public int RequestsMax { get; init; } = 20_000;

    /// <summary>The maximum number of bytes of client requests in progress.</summary>
    public long RequestBytesMax { get; init; } = 128L * 1024 * 1024;

    /// <summary>
    /// The maximum size of one request, in bytes: at most 15 MiB, and what <see cref="MemoryLimitBytes"/> allows. A value below the default
    /// limits only the clients of the node's server. Option: --max-request-bytes.
    /// </summary>
    public int RequestSizeBytesMax { get => Get(OptionTable.MaxRequestBytes); init => Set(OptionTable.MaxRequestBytes, value); }

    /// <summary>
    /// The maximum number of compares, and of operations in each branch, of a transaction: at most 32,768, and what
    /// <see cref="MemoryLimitBytes"/> allows. A value below the default limits only clients of etcd's API. Option: --max-txn-ops.
    /// </summary>
    public int TransactionOperationsMax { get => Get(OptionTable.MaxTxnOps); init => Set(OptionTable.MaxTxnOps, value); }

    /// <summary>The maximum number of watches on this node.</summary>
    public int WatchesMax { get; init; } = 100_000;

    /// <summary>The size of each file of the log.</summary>
    public int SegmentSizeBytes { get => Get(OptionTable.SegmentSize); init => Set(OptionTable.SegmentSize, value); }

    /// <summary>
    /// The memory for which caches, memtables, requests and queues are sized, in bytes. 0: half of a container's memory, or two thirds of
    /// the machine's, at most 4 GiB. The limits of requests become smaller where their defaults do not fit. Option: --memory-limit.
    /// </summary>
    public long MemoryLimitBytes { get => Get(OptionTable.MemoryLimit); init => Set(OptionTable.MemoryLimit, value); }

    /// <summary>
    /// The size at which a memtable is flushed, in bytes; also roughly the most that a restart replays. The default is 16 MiB, falling to
    /// 8 MiB at the lowest memory limit.
    /// </summary>
    public int MemtableBytes { get => Get(OptionTable.MemtableSize); init => Set(OptionTable.MemtableSize, value); }

    /// <summary>
    /// The approximate maximum size of tables and memtables, in bytes. A leader refuses writes that need space beyond it until enough was
    /// deleted and compacted. 0: no limit. Must be the same on every node. Option: --quota.
    /// </summary>
    public long QuotaBytes { get => Get(OptionTable.Quota); init => Set(OptionTable.Quota, value); }

    /// <summary>
    /// How long overwritten and deleted values are kept for watches and reads of past revisions; at least a second. Zero: forever, and
    /// without a default size. Null: 30 days, unless the cluster is older than the default limits. Use the same value
    /// on every node. Option: --auto-compaction-retention.
    /// </summary>
    public TimeSpan? HistoryRetention { get; init; }

    /// <summary>The number of revisions to keep, instead of <see cref="HistoryRetention"/>. 0: not set.</summary>
    public long HistoryRetentionRevisions { get; init; }

    /// <summary>
    /// The approximate maximum size of the history, in bytes; at least 1 MiB. Beyond it the oldest revisions are discarded even within
    /// <see cref="HistoryRetention"/>; those of the last five minutes only if the store is full. 0: a tenth of the disk or a quarter of
    /// the quota, unless the cluster is older than the default limits. The smallest value of any voter applies.
    /// Option: --auto-compaction-size.
    /// </summary>
    public long HistoryRetentionBytes { get => Get(OptionTable.AutoCompactionSize); init => Set(OptionTable.AutoCompactionSize, value); }

    /// <summary>
    /// The maximum number of bytes of committed entries that wait to be applied; beyond it this node accepts no more entries.
    /// </summary>
    public long ApplyBacklogBytesMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// The node listens on its peer address itself. A node that has or may get peers needs this.
    /// </summary>
    public bool ListenForPeers { get; init; }

    /// <summary>Where the node listens for peers, if that differs from the address that it advertises. Option: --peer-listen.</summary>
    public string? PeerListenAddress { get => Get(OptionTable.PeerListen); init => Set(OptionTable.PeerListen, value); }

    /// <summary>
    /// Certificates for connections between peers; null: no TLS. Option: --peer-cert-file.
    /// </summary>
    public PeerTlsOptions? PeerTls { get; init; }

    /// <summary>
    /// A secret of at least 32 random characters that all nodes share. It gives them mutual TLS without certificate files. To change it,
    /// restart the nodes one by one with "OLD,NEW", then with "NEW"; in a cluster without TLS, OLD is "cleartext". Option: --peer-secret.
    /// </summary>
    public string? PeerSecret { get => Get(OptionTable.PeerSecret); init => Set(OptionTable.PeerSecret, value); }

    /// <summary>The network is trusted: other machines may connect as peers without a secret. Option: --insecure-listen.</summary>
    public bool InsecurePeers { get; init; }

    /// <summary>
    /// The cost of password hashes as a power of two, from 4 to 31. At 10 a check takes some tens of milliseconds. Option: --bcrypt-cost.
    /// </summary>
    public int BcryptCost { get => Get(OptionTable.BcryptCost); init => Set(OptionTable.BcryptCost, value); }

    /// <summary>A file that gets a line of JSON for each request over the network; null: none. Option: --access-log.</summary>
    public string? AccessLog { get => Get(OptionTable.AccessLog); init => Set(OptionTable.AccessLog, value); }

    /// <summary>Only requests for keys with these prefixes are logged. Empty: all requests. Option: --access-log-prefixes.</summary>
    public IReadOnlyList<string> AccessLogPrefixes
    {
        get => Get(OptionTable.AccessLogPrefixes);
        init => Set(OptionTable.AccessLogPrefixes, value);
    }

    /// <summary>The size at which the access log is rotated. Default: 64 MiB. Option: --access-log-max-bytes.</summary>
    public long AccessLogMaxBytes { get => Get(OptionTable.AccessLogMaxBytes); init => Set(OptionTable.AccessLogMaxBytes, value); }

    /// <summary>How many rotated access logs are kept. Default: 4. Option: --access-log-max-files.</summary>
    public int AccessLogMaxFiles { get => Get(OptionTable.AccessLogMaxFiles); init => Set(OptionTable.AccessLogMaxFiles, value); }

    /// <summary>The time after which a token that was not used at this node expires there. Default: 5 minutes.</summary>
    public TimeSpan TokenTtl
    {
        get => TimeSpan.FromSeconds(TokenTtlSeconds);
        init => TokenTtlSeconds = RoundUp(value.TotalSeconds);
    }

    /// <summary>Backs up every write continuously; null: no backup.</summary>
    public BackupOptions? Backup { get; init; }

    /// <summary>The values of all rows of <see cref="OptionTable"/>, also of those that have no property here.</summary>
    internal OptionValues Values { get => values; init => values = value; }

    /// <summary>Also the length of a tick.</summary>
    internal int HeartbeatIntervalMillis { get => Get(OptionTable.HeartbeatInterval); init => Set(OptionTable.HeartbeatInterval, value); }

    internal int ElectionTimeoutMillis { get => Get(OptionTable.ElectionTimeout); init => Set(OptionTable.ElectionTimeout, value); }

    internal int RequestTimeoutMillis { get => Get(OptionTable.RequestTimeout); init => Set(OptionTable.RequestTimeout, value); }

    internal int TokenTtlSeconds { get => Get(OptionTable.AuthTokenTtl); init => Set(OptionTable.AuthTokenTtl, value); }

    internal NodeMode Mode { get; init; }

    /// <summary>The node shares its process with an application.</summary>
    internal bool IsEmbedded => Mode is NodeMode.Embedded or NodeMode.Hosted;

    /// <summary>The limit for all callers. The node's own writes, such as an undo, need the default.</summary>
    internal int OperationsMax => Math.Max(TransactionOperationsMax, LutraLimits.TransactionOperationsMax);

    internal TlsProtocols PeerSecretProtocols { get; init; } = new();

    /// <summary>Peers can reach the node even without <see cref="ListenForPeers"/>, through the port of its server.</summary>
    internal bool IsServedToPeers => !IsEmbedded;

    /// <summary>The URLs of <see cref="NodeMode.Etcd"/>; otherwise null.</summary>
    internal UrlOptions? Urls { get; init; }

    /// <summary>Null unless the cluster is to follow another store.</summary>
    internal IFollower? Follower { get; init; }

    internal NodeTuning Tuning { get; init; } = new();

    /// <summary>The same with leases that expire by this clock. Only for a node in memory.</summary>
    internal LutraNodeOptions WithLeaseTime(TimeProvider? time) =>
        this with { Tuning = Tuning with { Leases = Tuning.Leases with { Time = time } } };

    /// <summary>What messages call these options.</summary>
    internal OptionNames Names => OptionNames.Of(Mode);

    /// <summary>The address at which the other members reach this node.</summary>
    internal string EffectivePeerAddress => PeerAddress ?? Address;

    /// <summary>The election timeout in heartbeats.</summary>
    internal int ElectionTicks => ElectionTimeoutMillis / HeartbeatIntervalMillis;

    /// <summary>Lists the settings, with the secret hidden.</summary>
    public override string ToString()
    {
        var members = new StringBuilder();
        (this with { PeerSecret = PeerSecret is null ? null : "***" }).PrintMembers(members);
        return $"{nameof(LutraNodeOptions)} {{ {members} }}";
    }

    /// <summary>One line for each invalid setting, with its option and value.</summary>
    public IReadOnlyList<string> Errors() => new NodeOptionRules(this).Errors();

    /// <summary>The value of an option, or its default.</summary>
    internal T Get<T>(OptionInfo<T> option) => values.Get(option);

    /// <summary>Where an option was set, or else its name.</summary>
    internal string OriginOf(OptionInfo option) => values.OriginOf(option) ?? Names[option];

    private static int RoundUp(double value) => (int)Math.Clamp(Math.Ceiling(value), int.MinValue, int.MaxValue);

    // Only for init accessors.
    private void Set<T>(OptionInfo<T> option, T value) => values = values.With(option, value);
}
