using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Lutra.Acceptance.Etcd.Following;

/// <summary>
/// Stands between a follower and its source, and cuts them apart at a chosen call. .NET sends the names of methods as plain text.
/// </summary>
internal sealed class SourceProxy : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, LoopbackPorts.Next());
    private readonly IPEndPoint target;
    private readonly Lock gate = new();
    private readonly List<TcpClient> open = [];
    private (byte[] Method, int Left, bool Delivers, TaskCompletionSource Reached)? trap;
    private (bool Requests, bool Responses) passes = (true, true);
    private bool refuses;

    public SourceProxy(string target)
    {
        this.target = IPEndPoint.Parse(target);
        listener.Start();
        _ = AcceptAsync();
    }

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

    /// <summary>Closes all connections, now and until <see cref="Heal"/>.</summary>
    public void Cut() => Reset(refusing: true);

    public void Heal() => Reset(refusing: false);

    public void Dispose()
    {
        listener.Dispose();
        Cut();
    }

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
            PumpAsync(follower.GetStream(), source.GetStream(), isRequest: true),
            PumpAsync(source.GetStream(), follower.GetStream(), isRequest: false));
    }

    private async Task PumpAsync(NetworkStream from, NetworkStream to, bool isRequest)
    {
        var buffer = new byte[64 * 1024];
        while (await from.ReadAsync(buffer) is > 0 and var count)
        {
            if (Passes(buffer.AsSpan(0, count), isRequest))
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
}
