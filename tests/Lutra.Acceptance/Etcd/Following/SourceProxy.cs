using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>
/// Stands between a follower and its source, and cuts them apart at a chosen call. .NET sends the names of methods as plain text.
/// </summary>
internal sealed partial class SourceProxy : IDisposable
{
    // Of HTTP/2.
    private const int PrefaceBytes = 24, FrameHeaderBytes = 9, HeadersFrame = 1;

    private readonly TcpListener listener = new(IPAddress.Loopback, LoopbackPorts.Next());
    private readonly IPEndPoint target;
    private readonly Lock gate = new();
    private readonly List<TcpClient> open = [];
    private (byte[] Method, int Left, bool Delivers, TaskCompletionSource Reached)? trap;
    private (bool Requests, bool Responses) passes = (true, true);
    private bool refuses;
    private volatile Hold? hold;

    public SourceProxy(string target)
    {
        this.target = IPEndPoint.Parse(target);
        listener.Start();
        _ = AcceptAsync();
    }

    /// <summary>An option for etcd, so that a standby cannot go around the proxy.</summary>
    public static string OnlyWay => $"--advertise-client-urls=http://127.0.0.1:{LoopbackPorts.Next()}";

    /// <summary>The name of the method of each call so far.</summary>
    public ConcurrentQueue<string> Calls { get; } = [];

    public string Address => listener.LocalEndpoint.ToString()!;

    /// <summary>From a later call of a method on, no response arrives. The task completes at that call.</summary>
    /// <param name="call">1 for the next call.</param>
    /// <param name="delivers">Whether the source still receives requests, that call included.</param>
    public Task CutAt(string method, int call, bool delivers)
    {
        lock (gate)
        {
            trap = (Encoding.ASCII.GetBytes($"/{method}"), call, delivers, new(TaskCreationOptions.RunContinuationsAsynchronously));
            return trap.Value.Reached.Task.WaitAsync(TimeSpan.FromMinutes(5));
        }
    }

    /// <summary>Until <see cref="Release"/>, the source lacks the body of a method's calls. The task completes at the first.</summary>
    public Task HoldAt(string method) =>
        (hold = new(Encoding.ASCII.GetBytes($"/{method}"), new(TaskCreationOptions.RunContinuationsAsynchronously)))
            .Reached.Task.WaitAsync(TimeSpan.FromMinutes(5));

    public void Release() => hold = null;

    /// <summary>Closes all connections, now and until <see cref="Heal"/>.</summary>
    public void Cut() => Reset(refusing: true);

    public void Heal() => Reset(refusing: false);

    public void Dispose()
    {
        listener.Dispose();
        Cut();
    }

    [GeneratedRegex(@"/[a-z0-9.]+\.[A-Z][A-Za-z]+/([A-Za-z]+)")]
    private static partial Regex Method();

    private void Reset(bool refusing)
    {
        lock (gate)
        {
            open.ForEach(connection => connection.Dispose());
            open.Clear();
            (passes, refuses) = ((true, true), refusing);
        }
    }

    private async Task AcceptAsync()
    {
        while (true)
            _ = ServeAsync(await listener.AcceptTcpClientAsync());
    }

    private async Task ServeAsync(TcpClient follower)
    {
        using var accepted = follower;
        using var source = new TcpClient { NoDelay = true };
        follower.NoDelay = true;
        lock (gate)
        {
            if (refuses)
                return;
            open.AddRange([follower, source]);
        }

        await source.ConnectAsync(target);
        await Task.WhenAny(
            PumpRequestsAsync(follower.GetStream(), source.GetStream()), PumpResponsesAsync(source.GetStream(), follower.GetStream()));
    }

    private async Task PumpRequestsAsync(NetworkStream from, NetworkStream to)
    {
        var (preface, header) = (new byte[PrefaceBytes], new byte[FrameHeaderBytes]);
        await from.ReadExactlyAsync(preface);
        await to.WriteAsync(preface);
        var (heldStream, held) = (-1, new Queue<byte[]>());
        while (true)
        {
            await from.ReadExactlyAsync(header);
            byte[] frame = [.. header, .. new byte[BinaryPrimitives.ReadInt32BigEndian(header) >>> 8]];
            await from.ReadExactlyAsync(frame.AsMemory(FrameHeaderBytes));
            if (header[3] == HeadersFrame && Method().Match(Encoding.Latin1.GetString(frame)) is { Success: true } call)
                Calls.Enqueue(call.Groups[1].Value);
            var (stream, holding) = (BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(5)), hold);
            while (holding is null && held.TryDequeue(out var earlier))
                await to.WriteAsync(earlier);
            if (holding is not null && stream == heldStream)
                held.Enqueue(frame);
            else if (Passes(frame, isRequest: true))
                await to.WriteAsync(frame);
            if (holding is not null && frame.AsSpan().IndexOf(holding.Method) >= 0)
            {
                heldStream = stream;
                holding.Reached.TrySetResult();
            }
        }
    }

    private async Task PumpResponsesAsync(NetworkStream from, NetworkStream to)
    {
        var buffer = new byte[64 * 1024];
        while (await from.ReadAsync(buffer) is > 0 and var count)
        {
            if (Passes(buffer.AsSpan(0, count), isRequest: false))
                await to.WriteAsync(buffer.AsMemory(0, count));
        }
    }

    private bool Passes(ReadOnlySpan<byte> bytes, bool isRequest)
    {
        lock (gate)
        {
            if (isRequest && trap is { } set && bytes.Count(set.Method) is > 0 and var calls)
            {
                trap = calls < set.Left ? set with { Left = set.Left - calls } : null;
                if (trap is null)
                {
                    passes = (set.Delivers, false);
                    set.Reached.SetResult();
                }
            }

            return isRequest ? passes.Requests : passes.Responses;
        }
    }

    private sealed record Hold(byte[] Method, TaskCompletionSource Reached);
}
