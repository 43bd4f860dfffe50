using System.Buffers;
using System.Net.Sockets;
using System.Threading.Channels;
using Lutra.Abstractions.Threading;
using Lutra.Node.Platform.Network;
using Lutra.Server.Transport.Sockets;

namespace Lutra.Server.Transport.Port;

/// <summary>
/// Separates peers from clients before Kestrel reads their sockets, because Kestrel's connections depend on the thread pool. One thread
/// accepts connections and peeks at their first bytes. A peer that it does not recognise is upgraded by Kestrel.
/// </summary>
internal sealed class SharedPortListener : ClientListener
{
    // Both count against the files that OpenFileLimit keeps free.
    private const int SilentMax = 32;
    private const int QueuedMax = 16;

    private const int SilentMillisMax = 1000;

    private readonly PeerAcceptor peers;
    private readonly List<(Socket Socket, long SinceMillis)> silent = [];
    private readonly Channel<Socket> queued = Channel.CreateBounded<Socket>(QueuedMax);

    public SharedPortListener(Socket listening, PeerAcceptor peers, MemoryPool<byte> memory, int unreadBytesMax)
        : base(listening, memory, unreadBytesMax)
    {
        this.peers = peers;
        listening.Blocking = false;
        try
        {
            Boundary.Unowned.StartThread("lutra accept", Run);
        }
        catch
        {
            listening.Dispose();
            throw;
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        queued.Writer.TryComplete();
        peers.Dispose();
        while (queued.Reader.TryRead(out var socket))
            socket.Dispose();
    }

    protected override async ValueTask<Socket?> NextAsync(CancellationToken cancellationToken) =>
        await queued.Reader.WaitToReadAsync(cancellationToken) && queued.Reader.TryRead(out var socket) ? socket : null;

    private void Run()
    {
        peers.AcceptUntil(() => IsUnbound, Step);
        silent.ForEach(waiting => PassToKestrel(waiting.Socket));
        queued.Writer.TryComplete();
    }

    private void Step()
    {
        List<Socket> readable = [Listening, .. silent.Select(waiting => waiting.Socket)];
        Socket.Select(readable, null, null, TimeSpan.FromMilliseconds(SilentMillisMax));
        foreach (var waiting in silent.ToArray())
        {
            var hasSent = readable.Contains(waiting.Socket);
            if (!hasSent && silent.Count < SilentMax && Environment.TickCount64 - waiting.SinceMillis < SilentMillisMax)
                continue;
            silent.Remove(waiting);
            if (hasSent && IsPeer(waiting.Socket))
                peers.Take(waiting.Socket);
            else
                PassToKestrel(waiting.Socket);
        }

        if (readable.Contains(Listening))
            silent.Add((Listening.Accept(), Environment.TickCount64));
    }

    /// <summary>Only selects who performs the handshake; certificates are checked either way.</summary>
    private static bool IsPeer(Socket socket)
    {
        Span<byte> first = stackalloc byte[UpgradeHandshake.HeadBytesMax];
        socket.Blocking = false;
        return UpgradeHandshake.IsFromPeer(first[..socket.Receive(first, SocketFlags.Peek, out _)]);
    }

    /// <summary>While Kestrel accepts nothing, further connections wait in the system's backlog.</summary>
    private void PassToKestrel(Socket socket)
    {
        while (!queued.Writer.TryWrite(socket))
        {
            if (!queued.Writer.WaitToWriteAsync().AsTask().GetAwaiter().GetResult())
            {
                socket.Dispose();
                return;
            }
        }
    }
}
