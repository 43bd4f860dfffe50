using System.Net;
using System.Net.Sockets;

namespace Lutra.Tls;

internal static class ListeningSocket
{
    /// <summary>Binds a TCP socket. [::] stands for all addresses of the machine, also if it has no IPv6.</summary>
    public static Socket Bind(IPEndPoint endpoint)
    {
        if (endpoint.Address.Equals(IPAddress.IPv6Any) && !Socket.OSSupportsIPv6)
            endpoint = new IPEndPoint(IPAddress.Any, endpoint.Port);
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (endpoint.Address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            socket.Bind(endpoint);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
