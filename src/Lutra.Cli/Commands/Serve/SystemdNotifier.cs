using System.Net.Sockets;
using System.Text;

namespace Lutra.Cli.Commands.Serve;

/// <summary>
/// Reports a node's start to systemd (<c>Type=notify</c>) by datagrams to the socket in NOTIFY_SOCKET, see sd_notify(3).
/// </summary>
internal static class SystemdNotifier
{
    public const string SocketVariable = "NOTIFY_SOCKET";

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private const string Starting = "EXTEND_TIMEOUT_USEC=90000000\nSTATUS=Waiting for peers or catching up";
    private const string Ready = "READY=1\nSTATUS=";

    /// <summary>
    /// Extends the start timeout until the node has caught up with its cluster, and then sends READY. Ends early if the node stops. Does not
    /// throw.
    /// </summary>
    /// <param name="socket">A path, or an abstract name after an at sign. Null: there is nobody to notify.</param>
    /// <param name="log">Receives a message if a notification fails.</param>
    public static async Task RunAsync(
        Task ready, string? socket, TimeSpan interval, Action<string> log, CancellationToken cancellationToken)
    {
        if (string.IsNullOrEmpty(socket))
            return;
        try
        {
            using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            var address = new UnixDomainSocketEndPoint(socket[0] == '@' ? $"\0{socket[1..]}" : socket);
            while (!ready.IsCompleted)
            {
                await manager.SendToAsync(Encoding.ASCII.GetBytes(Starting), address, cancellationToken);
                await ready.WaitAsync(interval, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await ready;
            await manager.SendToAsync(Encoding.ASCII.GetBytes(Ready), address, cancellationToken);
        }
        catch (Exception ended) when (ended is OperationCanceledException or LutraException)
        {
            // The node stopped before it was ready.
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException or PlatformNotSupportedException)
        {
            log($"systemd could not be notified ({SocketVariable} is {socket}): {failure.Message}");
        }
    }
}
