using Lutra.Cli.Settings;
using Lutra.Hosting.Following;
using Lutra.Node;
using Lutra.Server.Auth;

namespace Lutra.Cli.Serve;

/// <summary>The options of <c>lutra serve</c>.</summary>
/// <param name="Interactive">Whether to read commands from standard input. Null: only in the foreground of a terminal.</param>
/// <param name="WaitsForWrites">At the prompt, a put waits for its result instead of returning a ticket.</param>
/// <param name="AddressNote">A message about a port that was chosen automatically, or null.</param>
internal sealed record ServeOptions(
    LutraNodeOptions Node, string ListenAddress, bool InsecureListen, bool LogJson, bool? Interactive, bool WaitsForWrites, string? AddressNote,
    ServeTls Tls, ServeApi Api, AuthOptions Auth)
{
    /// <summary>The folder of the replicated log, or null for the default.</summary>
    public string? LogFolder { get; init; }

    /// <inheritdoc cref="Server.LutraServerOptions.Sockets"/>
    public IReadOnlyList<HttpUrl> Sockets { get; init; } = [];

    /// <inheritdoc cref="Server.LutraServerOptions.HasOnlySockets"/>
    public bool HasOnlySockets { get; init; }

    /// <summary>See <see cref="MajorityGuard"/>.</summary>
    public bool KeepsMajority { get; private init; }

    /// <summary>See <see cref="AuthBootstrap"/>. Not public, so that the record does not print it.</summary>
    internal string? InitialRootPassword { get; private init; }

    /// <summary>Null without a source. Not public, so that the record does not print the password.</summary>
    internal FollowSettings? Follow { get; private init; }

    /// <summary>Lines for the log about settings without an effect.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>All names and aliases without dashes, each with the key of its option.</summary>
    public static readonly IReadOnlyDictionary<string, string> Names = OptionTable.All
        .SelectMany(option => option.Aliases.Prepend(option.Key).Select(name => (Name: name.TrimStart('-'), option.Key)))
        .DistinctBy(each => each.Name).ToDictionary(each => each.Name, each => each.Key, StringComparer.Ordinal);

    public static ServeOptions From(SettingSource source, List<string> errors) => From(source, errors, OptionNames.Serve);

    public static ServeOptions From(SettingSource source, List<string> errors, OptionNames names)
    {
        var defaults = new LutraNodeOptions();
        var label = source.Find(OptionTable.Id);
        var address = ServeAddress.From(source, defaults.Address, errors);
        var listen = source.Find(OptionTable.Listen) is { } given
            ? given with { Text = ServeAddress.WithHost(given.Text) }
            : new Setting(address.Client, address.Origin);
        var peerListen = source.Find(OptionTable.PeerListen) is { } asked
            ? asked with { Text = ServeAddress.WithHost(asked.Text) }
            : null;
        var folder = source.Text(OptionTable.Dir, defaults.Directory);
        var listed = source.List(OptionTable.Peers);
        var join = source.Flag(OptionTable.Join, false);
        var insecure = source.Flag(OptionTable.InsecureListen, false);
        var tls = ServeTls.From(source, address.Client, address.Peer is null || peerListen?.Text == listen.Text, listed.Length > 0 || join, folder, label?.Text ?? defaults.Label, errors);
        var compaction = ServeApi.CompactionOf(source, errors);
        var node = new LutraNodeOptions
        {
            Label = label?.Text ?? defaults.Label,
            Names = names,
            LabelGiven = label is not null,
            ClusterName = source.Text(OptionTable.Cluster, defaults.ClusterName),
            Directory = folder,
            Address = address.Client,
            PeerAddress = address.Peer,
            Peers = listed,
            Join = join,
            CreateCluster = source.Flag(OptionTable.CreateCluster, false),
            IsServedToPeers = true,
            AutoMembership = source.Flag(OptionTable.AutoMembership, false),
            LeaderPriority = source.Number(OptionTable.LeaderPriority, defaults.LeaderPriority),
            PeerTls = tls.Peers,
            PeerSecret = tls.PeerSecret,
            PeerSecretProtocols = tls.AcceptedProtocols,
            InsecurePeers = insecure,
            BcryptCost = source.Number(OptionTable.BcryptCost, defaults.BcryptCost),
            TokenTtlSeconds = source.Number(OptionTable.AuthTokenTtl, defaults.TokenTtlSeconds),
            HeartbeatIntervalMillis = source.Number(OptionTable.HeartbeatInterval, defaults.HeartbeatIntervalMillis),
            ElectionTimeoutMillis = source.Number(OptionTable.ElectionTimeout, defaults.ElectionTimeoutMillis),
            RequestTimeoutMillis = source.Number(OptionTable.RequestTimeout, defaults.RequestTimeoutMillis),
            GivenMemtableBytes = source.Find(OptionTable.MemtableSize) is null
                ? null
                : source.Number(OptionTable.MemtableSize, defaults.MemtableBytes),
            MemoryLimitBytes = source.Number(OptionTable.MemoryLimit, defaults.MemoryLimitBytes),
            RequestSizeBytesMax = source.Number(OptionTable.MaxRequestBytes, defaults.RequestSizeBytesMax),
            TransactionOperationsMax = source.Number(OptionTable.MaxTxnOps, defaults.TransactionOperationsMax),
            QuotaBytes = source.Number(OptionTable.Quota, defaults.QuotaBytes),
            HistoryRetention = compaction?.Period,
            HistoryRetentionRevisions = compaction?.Revisions ?? 0,
            Backup = ServeBackup.From(source, errors),
            SegmentSizeBytes = source.Number(OptionTable.SegmentSize, defaults.SegmentSizeBytes),
            PeerListenAddress = peerListen?.Text,
            ListenForPeers = address.Peer is not null && peerListen?.Text != listen.Text,
        };
        errors.AddRange(node.Errors());
        if (peerListen is not null && address.Peer is null)
            errors.Add($"{peerListen.Origin} needs --peer-addr, because peers use the client address otherwise. To change where that listens, use --listen.");
        if (errors.Count == 0 && FaultOfListening(listen.Text) is { } fault)
            errors.Add($"{listen.Origin}: {fault}");
        if (errors.Count == 0 && peerListen is not null && FaultOfListening(peerListen.Text) is { } peerFault)
            errors.Add($"{peerListen.Origin}: {peerFault}");
        if (errors.Count == 0 && peerListen is not null && tls is { Peers: null, PeerSecret: null } && !insecure && !Server.Port.ListenAddress.Parse(peerListen.Text).IsLoopback)
        {
            errors.Add(
                $"{peerListen.Origin}: {peerListen.Text} is reachable from other machines without TLS, so anyone who can connect could join the cluster. Add --peer-secret or --peer-cert-file, "
                + "or --insecure-listen (LUTRA_INSECURE_LISTEN=true) if the network is trusted.");
        }

        var logFormat = source.Text(OptionTable.LogFormat, "plain");
        if (logFormat is not ("plain" or "json"))
            errors.Add($"{source.Find(OptionTable.LogFormat)!.Origin} is \"{logFormat}\", but must be plain or json.");
        return new ServeOptions(
            node,
            listen.Text,
            insecure,
            logFormat == "json",
            source.Find(OptionTable.Interactive) is null ? null : source.Flag(OptionTable.Interactive, true),
            source.Flag(OptionTable.Sync, true),
            address.Note,
            tls,
            ServeApi.From(source, errors),
            ServeAuth.From(source, tls, errors))
        {
            LogFolder = source.Find(OptionTable.LogDir)?.Text,
            KeepsMajority = source.Flag(OptionTable.KeepMajority, false),
            Follow = ServeFollow.From(source, errors),
            InitialRootPassword = ServeAuth.InitialRootPassword(source, errors),
        };
    }

    internal static string? FaultOfListening(string address)
    {
        try
        {
            Server.Port.ListenAddress.Parse(address);
            return null;
        }
        catch (FormatException fault)
        {
            return fault.Message;
        }
    }
}
