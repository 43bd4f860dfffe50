using Lutra.Node.Model.Options;
using Lutra.Tls;
using NodeAddress = Lutra.Node.Model.PeerAddress;

namespace Lutra;

/// <summary>The settings of a node in a host: <see cref="LutraNodeOptions"/> with setters, for configuration files.</summary>
public sealed class LutraNodeSettings
{
    private LutraNodeOptions node = new();

    /// <summary>
    /// This replica's id in the cluster, which no other one has: an integer, or a name of letters, digits, '.', '_' and '-'. Null: 1.
    /// </summary>
    public string? Label { get; set; }

    /// <inheritdoc cref="LutraNodeOptions.ClusterName"/>
    public string ClusterName { get => node.ClusterName; set => node = node with { ClusterName = value }; }

    /// <summary>The prefix of the application's locks, elections, jobs, caches and key ring. Default: the empty one.</summary>
    public string Prefix { get; set; } = "";

    /// <summary>Outside Development, allows a new node without <see cref="Peers"/> to create a cluster of one.</summary>
    public bool Alone { get; set; }

    /// <summary>Contains one folder per replica. Outside Development, a new node needs an absolute path.</summary>
    public string Directory { get => node.Directory; set => node = node with { Directory = value }; }

    /// <summary>
    /// For tests: a cluster of one that uses no files or ports. Overrides the settings of directories, peers, clients, following
    /// and backup.
    /// </summary>
    public bool InMemory { get; set; }

    /// <summary>Where the other replicas reach this one, as <c>host:port</c>.</summary>
    public string Address { get => node.Address; set => node = node with { Address = value }; }

    /// <summary>Where the other replicas reach this one, if a server of this program serves clients at <see cref="Address"/>.</summary>
    public string? PeerAddress { get => node.PeerAddress; set => node = node with { PeerAddress = value }; }

    /// <summary>
    /// Serves the command line, the console, REST and etcd's API at this <c>host:port</c>; null: nowhere. A host name other than localhost
    /// listens on all IPv4 interfaces. Beyond loopback it needs <see cref="CertFile"/> or <see cref="InsecureListen"/>.
    /// </summary>
    public string? ClientAddress { get; set; }

    /// <summary>Allows a <see cref="ClientAddress"/> beyond loopback without TLS. Anyone on the network can then read and write everything.</summary>
    public bool InsecureListen { get => node.Get(OptionTable.InsecureListen); set => Set(OptionTable.InsecureListen, value); }

    /// <summary>
    /// Host names that browsers may use for <see cref="ClientAddress"/> without TLS, besides localhost, IP addresses and the node's own
    /// names. <c>*</c> allows any name, and with it DNS rebinding.
    /// </summary>
    public IList<string> AllowedHosts { get; set; } = [];

    /// <summary>The TLS certificate of <see cref="ClientAddress"/>, as a PEM file.</summary>
    public string? CertFile { get; set; }

    /// <summary>The private key of <see cref="CertFile"/>.</summary>
    public string? KeyFile { get; set; }

    /// <summary>The CAs of client certificates.</summary>
    public string? TrustedCaFile { get; set; }

    /// <summary>Requires client certificates signed by <see cref="TrustedCaFile"/>.</summary>
    public bool ClientCertAuth { get; set; }

    /// <summary>All replicas, this one included: <c>id=host:port</c> or <c>host:port</c>. Empty: see <see cref="Alone"/>.</summary>
    public IList<string> Peers { get; set; } = [];

    /// <inheritdoc cref="LutraNodeOptions.Join"/>
    public bool Join { get => node.Join; set => node = node with { Join = value }; }

    /// <inheritdoc cref="LutraNodeOptions.CreateCluster"/>
    public bool CreateCluster { get => node.CreateCluster; set => node = node with { CreateCluster = value }; }

    /// <inheritdoc cref="LutraNodeOptions.AcceptOlderCopy"/>
    public bool AcceptOlderCopy { get => node.AcceptOlderCopy; set => node = node with { AcceptOlderCopy = value }; }

    /// <summary>Where this node listens for the others, if that differs from the address that it tells them.</summary>
    public string? PeerListenAddress { get => node.PeerListenAddress; set => node = node with { PeerListenAddress = value }; }

    /// <summary>
    /// Whether the node listens for the others itself. Default: if there are <see cref="Peers"/>, or it joins a cluster.
    /// </summary>
    public bool? ListenForPeers { get; set; }

    /// <summary>The certificate that this replica shows to the others, as a PEM file. TLS needs all three files.</summary>
    public string? PeerCertFile { get; set; }

    /// <summary>The private key of <see cref="PeerCertFile"/>.</summary>
    public string? PeerKeyFile { get; set; }

    /// <summary>The CA of all replicas' certificates.</summary>
    public string? PeerCaFile { get; set; }

    /// <inheritdoc cref="LutraNodeOptions.PeerSecret"/>
    public string? PeerSecret { get => node.PeerSecret; set => node = node with { PeerSecret = value }; }

    /// <inheritdoc cref="LutraNodeOptions.InsecurePeers"/>
    public bool InsecurePeers { get => node.InsecurePeers; set => node = node with { InsecurePeers = value }; }

    /// <inheritdoc cref="LutraNodeOptions.AutoMembership"/>
    public bool AutoMembership { get => node.AutoMembership; set => node = node with { AutoMembership = value }; }

    /// <inheritdoc cref="LutraNodeOptions.LeaderPriority"/>
    public int LeaderPriority { get => node.LeaderPriority; set => node = node with { LeaderPriority = value }; }

    /// <inheritdoc cref="LutraNodeOptions.AvoidSlowNodes"/>
    public bool AvoidSlowNodes { get => node.AvoidSlowNodes; set => node = node with { AvoidSlowNodes = value }; }

    /// <inheritdoc cref="LutraNodeOptions.HeartbeatInterval"/>
    public TimeSpan HeartbeatInterval { get => node.HeartbeatInterval; set => node = node with { HeartbeatInterval = value }; }

    /// <inheritdoc cref="LutraNodeOptions.ElectionTimeout"/>
    public TimeSpan ElectionTimeout { get => node.ElectionTimeout; set => node = node with { ElectionTimeout = value }; }

    /// <inheritdoc cref="LutraNodeOptions.RequestTimeout"/>
    public TimeSpan RequestTimeout { get => node.RequestTimeout; set => node = node with { RequestTimeout = value }; }

    /// <inheritdoc cref="LutraNodeOptions.SlowRequestThreshold"/>
    public TimeSpan SlowRequestThreshold { get => node.SlowRequestThreshold; set => node = node with { SlowRequestThreshold = value }; }

    /// <inheritdoc cref="LutraNodeOptions.QuotaBytes"/>
    public long QuotaBytes { get => node.QuotaBytes; set => node = node with { QuotaBytes = value }; }

    /// <inheritdoc cref="LutraNodeOptions.HistoryRetention"/>
    public TimeSpan? HistoryRetention { get => node.HistoryRetention; set => node = node with { HistoryRetention = value }; }

    /// <inheritdoc cref="LutraNodeOptions.HistoryRetentionBytes"/>
    public long HistoryRetentionBytes { get => node.HistoryRetentionBytes; set => node = node with { HistoryRetentionBytes = value }; }

    /// <inheritdoc cref="LutraNodeOptions.HistoryRetentionRevisions"/>
    public long HistoryRetentionRevisions
    {
        get => node.HistoryRetentionRevisions;
        set => node = node with { HistoryRetentionRevisions = value };
    }

    /// <inheritdoc cref="LutraNodeOptions.MemoryLimitBytes"/>
    public long MemoryLimitBytes { get => node.MemoryLimitBytes; set => node = node with { MemoryLimitBytes = value }; }

    /// <inheritdoc cref="LutraNodeOptions.MemtableBytes"/>
    public int MemtableBytes { get => node.MemtableBytes; set => node = node with { MemtableBytes = value }; }

    /// <inheritdoc cref="LutraNodeOptions.SegmentSizeBytes"/>
    public int SegmentSizeBytes { get => node.SegmentSizeBytes; set => node = node with { SegmentSizeBytes = value }; }

    /// <inheritdoc cref="LutraNodeOptions.RequestsMax"/>
    public int RequestsMax { get => node.RequestsMax; set => node = node with { RequestsMax = value }; }

    /// <inheritdoc cref="LutraNodeOptions.RequestBytesMax"/>
    public long RequestBytesMax { get => node.RequestBytesMax; set => node = node with { RequestBytesMax = value }; }

    /// <inheritdoc cref="LutraNodeOptions.RequestSizeBytesMax"/>
    public int RequestSizeBytesMax { get => node.RequestSizeBytesMax; set => node = node with { RequestSizeBytesMax = value }; }

    /// <inheritdoc cref="LutraNodeOptions.TransactionOperationsMax"/>
    public int TransactionOperationsMax
    {
        get => node.TransactionOperationsMax;
        set => node = node with { TransactionOperationsMax = value };
    }

    /// <inheritdoc cref="LutraNodeOptions.WatchesMax"/>
    public int WatchesMax { get => node.WatchesMax; set => node = node with { WatchesMax = value }; }

    /// <inheritdoc cref="LutraNodeOptions.ApplyBacklogBytesMax"/>
    public long ApplyBacklogBytesMax { get => node.ApplyBacklogBytesMax; set => node = node with { ApplyBacklogBytesMax = value }; }

    /// <inheritdoc cref="LutraNodeOptions.BcryptCost"/>
    public int BcryptCost { get => node.BcryptCost; set => node = node with { BcryptCost = value }; }

    /// <inheritdoc cref="LutraNodeOptions.AccessLog"/>
    public string? AccessLog { get => node.AccessLog; set => node = node with { AccessLog = value }; }

    /// <inheritdoc cref="LutraNodeOptions.AccessLogPrefixes"/>
    public IList<string> AccessLogPrefixes { get; set; } = [];

    /// <inheritdoc cref="LutraNodeOptions.AccessLogMaxBytes"/>
    public long AccessLogMaxBytes { get => node.AccessLogMaxBytes; set => node = node with { AccessLogMaxBytes = value }; }

    /// <inheritdoc cref="LutraNodeOptions.AccessLogMaxFiles"/>
    public int AccessLogMaxFiles { get => node.AccessLogMaxFiles; set => node = node with { AccessLogMaxFiles = value }; }

    /// <inheritdoc cref="LutraNodeOptions.TokenTtl"/>
    public TimeSpan TokenTtl { get => node.TokenTtl; set => node = node with { TokenTtl = value }; }

    /// <summary>Continuous backup, which is off without a destination.</summary>
    public LutraBackupSettings Backup { get; } = new();

    /// <summary>Makes the cluster a read-only standby of another store. Off without endpoints.</summary>
    public LutraFollowSettings Follow { get; } = new();

    /// <summary>
    /// When the host stops, the node keeps running for as long as the other replicas need it for a majority, at most until the host's
    /// <c>ShutdownTimeout</c>.
    /// </summary>
    public bool KeepMajority { get => node.Get(OptionTable.KeepMajority); set => Set(OptionTable.KeepMajority, value); }

    /// <summary>If authentication is disabled at the start, the user root gets this password and authentication is enabled.</summary>
    public string? InitialRootPassword
    {
        get => node.Get(OptionTable.InitialRootPassword);
        set => Set(OptionTable.InitialRootPassword, value);
    }

    /// <summary>This replica's directory for the replicated log, for example on a dedicated disk. Set it at the first start.</summary>
    public string? LogDirectory { get => node.Get(OptionTable.LogDir); set => Set(OptionTable.LogDir, value); }

    /// <summary>
    /// The options of the node. <see cref="ClientAddress"/>, <see cref="Follow"/>, <see cref="KeepMajority"/>,
    /// <see cref="InitialRootPassword"/> and <see cref="LogDirectory"/> take effect only in a host.
    /// </summary>
    /// <exception cref="ArgumentException"><see cref="Backup"/> names no usable destination.</exception>
    public LutraNodeOptions ToOptions()
    {
        if (!InMemory)
            return Configured(Follow.AddTo(node.Values).With(OptionTable.AllowedHosts, [.. AllowedHosts]), Backup.ToOptions());
        return Configured(node.Values.Without(OptionTable.LogDir), backup: null) with
        {
            InMemory = true,
            Peers = [],
            Join = false,
            ListenForPeers = false,
            AutoMembership = false,
            PeerTls = null,
            PeerSecret = null,
        };
    }

    private void Set<T>(OptionInfo<T> option, T value) => node = node with { Values = node.Values.With(option, value) };

    private LutraNodeOptions Configured(OptionValues values, BackupOptions? backup) => node with
    {
        Values = values,
        AccessLogPrefixes = AccessLogPrefixes.Count > 0 ? [.. AccessLogPrefixes] : node.AccessLogPrefixes,
        Backup = backup,
        Label = Label ?? node.Label,
        LabelGiven = Label is not null,
        Address = AdvertisedClientAddress() ?? Address,
        PeerAddress = PeerAddress ?? (ClientAddress is null ? null : Address),
        Peers = [.. Peers],
        ListenForPeers = ListenForPeers ?? (Peers.Count > 0 || Join),
        PeerTls = (PeerCertFile ?? PeerKeyFile ?? PeerCaFile) is null ? null : new PeerTlsOptions { Files = new TlsFiles(PeerCertFile, PeerKeyFile, PeerCaFile) },
    };

    // Clients cannot connect to "all interfaces".
    private string? AdvertisedClientAddress() =>
        NodeAddress.TryParse(ClientAddress ?? "", out _) is { Host: "0.0.0.0" or "[::]" } all && NodeAddress.TryParse(Address, out _) is { } own
            ? $"{own.Host}:{all.Port}"
            : ClientAddress;
}
