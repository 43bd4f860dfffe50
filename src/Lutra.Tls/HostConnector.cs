using System.Net;
using System.Net.Sockets;

namespace Lutra.Tls;

/// <summary>
/// Connects to a host name that may have several addresses (RFC 8305, Happy Eyeballs): when one is silent for a moment or fails, the next
/// is tried as well, and the first connection wins.
/// </summary>
internal static class HostConnector
{
    // "Connection Attempt Delay", RFC 8305, section 5.
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <param name="configure">Sets the options of each socket before it connects.</param>
    /// <exception cref="SocketException">
    /// The name is unknown, or no address accepts a connection: <see cref="SocketError.ConnectionRefused"/> only if all refuse.
    /// </exception>
    public static async Task<Socket> ConnectAsync(string host, int port, Action<Socket> configure, CancellationToken cancellationToken)
    {
        var addresses = await ResolveAsync(host, cancellationToken).ConfigureAwait(false);
        return await RaceAsync(addresses, (address, stop) => ConnectAsync(new IPEndPoint(address, port), configure, stop), AttemptDelay, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Like <see cref="ConnectAsync(string, int, Action{Socket}, CancellationToken)"/>, but waits on the calling thread.</summary>
    /// <param name="deadlineMillis">The value of <see cref="Environment.TickCount64"/> at which the attempts are cancelled.</param>
    /// <returns>A non-blocking socket.</returns>
    public static Socket Connect(string host, int port, Action<Socket> configure, long deadlineMillis, CancellationToken cancellationToken)
    {
        var untried = new Queue<IPAddress>(Resolve(host));
        List<Socket> attempts = [];
        Exception? worst = null;
        try
        {
            while (untried.Count + attempts.Count > 0)
            {
                if (cancellationToken.IsCancellationRequested || Environment.TickCount64 >= deadlineMillis)
                    throw new OperationCanceledException(cancellationToken);
                try
                {
                    if (untried.TryDequeue(out var address))
                        attempts.Add(BeginConnect(new IPEndPoint(address, port), configure));
                    if (TakeConnected(attempts) is { } connected)
                        return connected;
                }
                catch (SocketException failure)
                {
                    worst = Worse(worst, failure);
                }
            }
        }
        finally
        {
            attempts.ForEach(attempt => attempt.Dispose());
        }

        throw worst ?? new SocketException((int)SocketError.HostNotFound);
    }

    /// <summary>
    /// Alternates between IPv6 and IPv4, beginning with the resolver's first choice, so that one broken family delays a connection only
    /// once.
    /// </summary>
    internal static IPAddress[] Interleave(IReadOnlyList<IPAddress> resolved)
    {
        var preferred = resolved.Where(address => address.AddressFamily == resolved[0].AddressFamily).ToArray();
        var other = resolved.Except(preferred).ToArray();
        return [.. Enumerable.Range(0, resolved.Count).SelectMany(at => preferred.Skip(at).Take(1).Concat(other.Skip(at).Take(1)))];
    }

    /// <summary>Returns the first connection that an address accepts.</summary>
    internal static async Task<T> RaceAsync<T>(
        IReadOnlyList<IPAddress> addresses, Func<IPAddress, CancellationToken, Task<T>> connect, TimeSpan delay, CancellationToken cancellationToken)
        where T : class, IDisposable
    {
        Exception? worst = null;
        return await StaggeredAttempts.FirstAsync(addresses, connect, delay, failure => worst = Worse(worst, failure), cancellationToken).ConfigureAwait(false)
            ?? throw worst ?? new SocketException((int)SocketError.HostNotFound);
    }

    private static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        try
        {
            return IPAddress.TryParse(host, out var literal)
                ? [literal]
                : Interleave(await Dns.GetHostAddressesAsync(host, cancellationToken).ConfigureAwait(false));
        }
        catch (SocketException failure)
        {
            throw Unresolved(host, failure);
        }
    }

    private static IPAddress[] Resolve(string host)
    {
        try
        {
            return IPAddress.TryParse(host, out var literal) ? [literal] : Interleave(Dns.GetHostAddresses(host));
        }
        catch (SocketException failure)
        {
            throw Unresolved(host, failure);
        }
    }

    /// <summary>The system's own texts, such as "Resource temporarily unavailable", do not say that a name was looked up.</summary>
    private static SocketException Unresolved(string host, SocketException failure) => new(
        (int)failure.SocketErrorCode,
        $"the name {host} cannot be resolved"
        + (failure.SocketErrorCode == SocketError.TryAgain ? ", because DNS failed or timed out" : ""));

    /// <summary>The more informative failure: "refused" says less than others, and a missing address family says nothing.</summary>
    private static Exception? Worse(Exception? one, Exception? other)
    {
        if (one is null or SocketException { SocketErrorCode: SocketError.AddressFamilyNotSupported or SocketError.AddressNotAvailable })
            return other;
        return one is SocketException { SocketErrorCode: SocketError.ConnectionRefused }
            && other is not SocketException { SocketErrorCode: SocketError.AddressFamilyNotSupported or SocketError.AddressNotAvailable } ? other : one;
    }

    private static Socket BeginConnect(IPEndPoint address, Action<Socket> configure)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
        try
        {
            configure(socket);
            socket.Connect(address);
        }
        catch (SocketException pending) when (pending.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // The socket becomes writable when the attempt has ended.
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        return socket;
    }

    /// <summary>Removes the first attempt that ends within the attempt delay, and throws if it has failed.</summary>
    private static Socket? TakeConnected(List<Socket> attempts)
    {
        List<Socket> writable = [.. attempts], failed = [.. attempts];
        Socket.Select(null, writable, failed, AttemptDelay);
        if (writable.Concat(failed).FirstOrDefault() is not { } ended)
            return null;
        attempts.Remove(ended);
        var error = (int)ended.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
        if (error == 0)
            return ended;
        ended.Dispose();
        throw new SocketException(error);
    }

    private static async Task<Socket> ConnectAsync(IPEndPoint address, Action<Socket> configure, CancellationToken cancellationToken)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            configure(socket);
            await socket.ConnectAsync(address, cancellationToken).ConfigureAwait(false);

            // The socket remembers it. After a reset the first read throws, and HttpClient would pass that on as a bare SocketException.
            _ = socket.RemoteEndPoint;
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
