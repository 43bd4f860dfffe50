using Lutra.Abstractions;
using Lutra.Cli.Commands.Shell;
using Lutra.Cli.Options;
using Lutra.Hosting;
using Lutra.Node.Model.Options;
using Lutra.Server;

namespace Lutra.Cli.Commands.Serve;

/// <summary>The options of <c>lutra serve</c>, with what follows from combinations of them.</summary>
/// <param name="AddressNote">A message about a port that was chosen automatically, or null.</param>
internal sealed record ServeOptions(LutraNodeOptions Node, LutraServerOptions Api, ServeTls Tls, ServeLog Log, string? AddressNote)
{
    /// <summary>Whether to read commands from standard input. Null: only in the foreground of a terminal.</summary>
    public bool? Interactive => Node.Values.Find(OptionTable.Interactive);

    /// <summary>Lines for the log about settings without an effect.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>Like <see cref="Notes"/>, for settings that the user probably relies on.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The commands that the node's prompt offers besides its own verbs.</summary>
    public ProgramCommands? Commands { get; init; }

    /// <summary>All names and aliases without dashes, each with the key of its option.</summary>
    public static readonly IReadOnlyDictionary<string, string> Names = OptionTable.All
        .SelectMany(option => option.Aliases.Prepend(option.Key).Select(name => (Name: name.TrimStart('-'), option.Key)))
        .DistinctBy(each => each.Name).ToDictionary(each => each.Name, each => each.Key, StringComparer.Ordinal);

    public static ServeOptions From(OptionSource source, List<string> errors)
    {
        var values = source.Read(OptionTable.All);
        SecretSetting.RefuseEmpty(values, source.FindEmpty, errors);
        return From(new LutraNodeOptions { Mode = NodeMode.Serve, Values = values }, errors);
    }

    /// <param name="given">The options as they were set.</param>
    public static ServeOptions From(LutraNodeOptions given, List<string> errors)
    {
        var values = SecretSetting.ReadFiles(given.Values, errors);
        foreach (var option in HostRules.Listeners.Where(values.Has))
            values = values.With(option, [.. values.Get(option).Select(ServeAddress.WithHost)], values.OriginOf(option));
        var address = ServeAddress.From(values, errors);
        var listen = ServeAddress.Find(values, OptionTable.Listen) ?? address.Client;
        var peerListen = ServeAddress.Find(values, OptionTable.PeerListen);
        var isShared = address.Peer is null || peerListen == listen;
        var tls = ServeTls.From(values, address.Client, isShared, errors);
        var node = ServeHistory.WithRetention(given with { Values = values }, errors) with
        {
            LabelGiven = values.Has(OptionTable.Id),
            Address = address.Client,
            PeerAddress = address.Peer,
            PeerListenAddress = peerListen,
            ListenForPeers = !isShared,
            PeerTls = tls.Peers,
            PeerSecretProtocols = tls.AcceptedProtocols,
            InsecurePeers = values.Get(OptionTable.InsecureListen),
            Backup = ServeHistory.BackupOf(values, errors),
        };
        errors.AddRange(HostRules.Errors(node));
        if (errors.Count == 0 && HostRules.FaultOfListening(listen) is { } fault)
            errors.Add(values.OriginOf(OptionTable.Listen) is { } origin ? $"{origin}: {fault}" : AdviseToListen(address));
        if (peerListen is not null)
            CheckPeerListener(node, peerListen, given.OriginOf(OptionTable.PeerListen), errors);
        return new ServeOptions(node, ServeApi.From(values, listen, tls, errors), tls, ServeLog.From(values, errors), address.Note);
    }

    private static string AdviseToListen(ServeAddress address) =>
        $"{address.Origin}: a node can advertise {address.Client}, but it listens only at localhost or an IP address. "
        + $"Also set the option listen, as in --listen=0.0.0.0:{HostAndPort.Split(address.Client).Port} for all interfaces.";

    private static void CheckPeerListener(LutraNodeOptions node, string address, string origin, List<string> errors)
    {
        if (node.PeerAddress is null)
        {
            errors.Add(
                $"{origin} needs --peer-addr, because peers use the client address otherwise. To change where that listens, use --listen.");
        }

        if (errors.Count == 0 && HostRules.FaultOfListening(address) is { } fault)
            errors.Add($"{origin}: {fault}");
    }
}
