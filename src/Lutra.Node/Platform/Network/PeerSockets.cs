using System.Net.Sockets;
using Lutra.Tls;

namespace Lutra.Node.Platform.Network;

/// <summary>Opens and configures TCP connections between peers.</summary>
internal static class PeerSockets
{
    private const int TcpNotSentLowWater = 25;

    /// <summary>
    /// Sends without delay, detects dead machines, and keeps little unsent data in the kernel, because urgent frames cannot overtake what
    /// is already there.
    /// </summary>
    public static void Configure(Socket socket)
    {
        socket.NoDelay = true;
        TcpKeepAlive.Enable(socket, idleSeconds: 10, intervalSeconds: 5, probes: 3);
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpNotSentLowWater, BitConverter.GetBytes(128 * 1024));
    }
}
