using System.Net;
using System.Net.Sockets;
using Lutra.Node.Model.Options;
using Lutra.Server.Transport.Port;

namespace Lutra.Server.Port;

/// <summary>The server could not listen. The message says where, why and what to do.</summary>
public sealed class ListenException : IOException
{
    private ListenException(string message, Exception? inner)
        : base(message, inner)
    {
    }

    /// <summary>The type and the message. Hosts log this text, and stack traces would bury a mistake in the settings.</summary>
    public override string ToString() => $"{GetType()}: {Message}";

    internal static ListenException NotLoopback(ListenAddress address, OptionNames names) => new(
        $"{address} is reachable from other machines without TLS, so anyone who can connect could read and write all data. "
        + $"Enable TLS and users{(names.IsEmbedded ? "" : ", for which 'lutra init' writes all files")}, or listen on localhost. "
        + $"If the network is trusted, set {names[OptionTable.InsecureListen]} instead.",
        null);

    internal static ListenException Refused(string message) => new(message, null);

    /// <summary>Notes the endpoint on a failure to bind it, for <see cref="Explain"/>. Kestrel passes on only the exception.</summary>
    internal static void Annotate(SocketException fault, EndPoint endpoint) => fault.Data[nameof(EndPoint)] = endpoint;

    /// <returns>Null unless an address could not be bound.</returns>
    internal static ListenException? Explain(ServerAddresses addresses, Exception failure, OptionNames names)
    {
        var cause = failure;
        while (cause is not (null or SocketException))
            cause = cause.InnerException;
        if (cause is not SocketException fault || fault.Data[nameof(EndPoint)] is not IPEndPoint local)
            return null;
        var (address, option) = addresses.OriginOf(local, names);
        var message = fault.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse => $"{address} is in use by another process. Stop it, or choose another address with {option}.",
            SocketError.AccessDenied =>
                $"Listening on {address} is not permitted: ports below 1024 usually require privileges. Choose another with {option}.",
            SocketError.AddressNotAvailable =>
                $"{address} is not an address of this machine. Choose one with {option}; 0.0.0.0 means all interfaces.",
            _ => $"Cannot listen on {address}: {fault.Message.TrimEnd('.')}. Choose another address with {option}.",
        };
        return new(message, failure);
    }
}
