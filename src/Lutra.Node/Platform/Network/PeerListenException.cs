using System.Net.Sockets;

namespace Lutra.Node.Platform.Network;

/// <summary>The node cannot listen for peers at its address.</summary>
internal sealed class PeerListenException(string address, SocketException fault)
    : IOException($"Cannot listen for peers at {address}: {Reason(fault)}.", fault)
{
    /// <summary>The type and the message. Hosts log this text, and stack traces would bury a mistake in the settings.</summary>
    public override string ToString() => $"{GetType()}: {Message}";

    private static string Reason(SocketException fault) => fault.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse => "the port is in use by another process; choose another one or stop that process",
        SocketError.AccessDenied => "permission denied; ports below 1024 usually require privileges",
        SocketError.AddressNotAvailable => "this machine has no such address",
        SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => "the host name cannot be resolved",
        _ => fault.Message,
    };
}
