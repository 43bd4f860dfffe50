using System.Net;
using System.Net.Sockets;

namespace Lutra.Bench.Width;

/// <summary>Forwards connections to a server, whose responses it limits to a rate.</summary>
internal sealed class SlowLink : IAsyncDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly Task accepting;

    public SlowLink(Uri server, int bytesPerSecond)
    {
        listener.Start();
        accepting = AcceptAsync(server, bytesPerSecond);
    }

    public string Address => $"{listener.LocalEndpoint}";

    public async ValueTask DisposeAsync()
    {
        listener.Dispose();
        await accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task ForwardAsync(TcpClient accepted, Uri server, int bytesPerSecond)
    {
        using var near = accepted;
        using var far = new TcpClient();
        await far.ConnectAsync(server.Host, server.Port);
        await Task.WhenAny(near.GetStream().CopyToAsync(far.GetStream()), RespondAsync());

        async Task RespondAsync()
        {
            var buffer = new byte[64 * 1024];
            while (await far.GetStream().ReadAsync(buffer) is > 0 and var count)
            {
                await Task.Delay(TimeSpan.FromSeconds((double)count / bytesPerSecond));
                await near.GetStream().WriteAsync(buffer.AsMemory(0, count));
            }
        }
    }

    private async Task AcceptAsync(Uri server, int bytesPerSecond)
    {
        while (true)
            _ = ForwardAsync(await listener.AcceptTcpClientAsync(), server, bytesPerSecond);
    }
}
