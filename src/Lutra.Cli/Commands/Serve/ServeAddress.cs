using System.Net.NetworkInformation;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Serve;

/// <summary>
/// The node's addresses for clients and peers, from <c>--addr</c>, <c>--port</c>, <c>--peer-addr</c> and <c>--raft-addr</c>.
/// </summary>
/// <param name="Client">host:port for clients.</param>
/// <param name="Peer">A separate address for peers, or null if they use the same.</param>
/// <param name="Origin">The option or variable that set the client address.</param>
/// <param name="Note">A message about a port that was chosen automatically, or null.</param>
internal sealed record ServeAddress(string Client, string? Peer, string Origin, string? Note)
{
    private const int RestPort = 8080;
    private const int PortsTried = 100;

    public static ServeAddress From(OptionValues values, List<string> errors)
    {
        var (address, port) = (values.OriginOf(OptionTable.Addr), values.OriginOf(OptionTable.Port));
        if (address is not null && port is not null)
            errors.Add($"{address} and {port} both set the node's address. Use only one of them.");
        if (values.OriginOf(OptionTable.PeerAddr) is { } peer && values.OriginOf(OptionTable.RaftAddr) is { } raft)
            errors.Add($"{peer} and {raft} both set the peer address. Use only one of them.");
        var peers = Find(values, OptionTable.PeerAddr) ?? Find(values, OptionTable.RaftAddr);
        if (values.Has(OptionTable.RaftAddr) && address is null && port is null)
            return FindRestPort(peers!);
        var client = port is null ? Find(values, OptionTable.Addr)! : $"localhost:{values.Get(OptionTable.Port)}";
        return new ServeAddress(client, peers == client ? null : peers, address ?? port ?? "--addr", null);
    }

    /// <summary>The address that an option has, with a host; or null.</summary>
    public static string? Find(OptionValues values, TextOption option) => values.Get(option) is { } address ? WithHost(address) : null;

    /// <summary>Adds "localhost" to an address without a host. All interfaces are 0.0.0.0 or [::].</summary>
    public static string WithHost(string address) => address.StartsWith(':') ? "localhost" + address : address;

    /// <summary>Chooses a client port if none was given: the default, or the next free one.</summary>
    private static ServeAddress FindRestPort(string peers)
    {
        var taken = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(endpoint => endpoint.Port).ToHashSet();
        for (var port = RestPort; port < RestPort + PortsTried; port++)
        {
            if (!taken.Contains(port) && !peers.EndsWith($":{port}", StringComparison.Ordinal))
                return new ServeAddress($"localhost:{port}", peers, "--raft-addr", port == RestPort ? null : $"Clients are served at localhost:{port}, because port {RestPort} is in use and --addr was not given.");
        }

        return new ServeAddress($"localhost:{RestPort}", peers, "--raft-addr", null);
    }
}
