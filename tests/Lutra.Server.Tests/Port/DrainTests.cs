using System.Net;
using System.Net.Sockets;
using Lutra.Protocol.Http;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Port;

/// <summary>A server between the start of its shutdown and the end of its last request.</summary>
public sealed class DrainTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_draining_server_is_not_ready_refuses_connections_and_keeps_its_peers(bool detachesPeers)
    {
        var metrics = $"127.0.0.1:{LoopbackPorts.Next()}";
        var held = new HeldRequests();
        await using var server = await RunningServer.StartAsync(options => held.AddTo(options with
        {
            MetricsAddresses = [metrics],
            StopTimeout = TimeSpan.FromHours(1),
            DetachesPeers = detachesPeers,
            Rest = new() { PeerDoor = static (stream, _, _) => Task.Run(() => EchoAsync(stream)) },
        }));
        using var upgrade = new HttpRequestMessage(HttpMethod.Get, "/raft/stream") { Headers = { { "Connection", "Upgrade" }, { "Upgrade", LutraHeaders.PeerProtocol } } };
        using var upgraded = await server.Http.SendAsync(upgrade, HttpCompletionOption.ResponseHeadersRead);
        await using var peer = await upgraded.Content.ReadAsStreamAsync();
        var running = server.Http.GetAsync(HeldRequests.Path);
        await held.ArrivedAsync(1);

        var stopped = server.Server.StopAsync();
        try
        {
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await server.Http.GetAsync($"http://{metrics}/readyz/shutdown")).StatusCode);
            await Assert.ThrowsAnyAsync<SocketException>(server.DialAsync);
            await peer.WriteAsync(new byte[1]);
            Assert.Equal(1, await peer.ReadAsync(new byte[1]));
        }
        finally
        {
            held.Release();
        }

        Assert.Equal(HttpStatusCode.OK, (await running).StatusCode);
        await stopped.WaitAsync(TimeSpan.FromSeconds(120));
    }

    private static async Task EchoAsync(Stream stream)
    {
        var one = new byte[1];
        while (await stream.ReadAsync(one) > 0)
        {
            await stream.WriteAsync(one);
            await stream.FlushAsync();
        }
    }
}
