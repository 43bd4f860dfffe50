using System.Net;
using System.Net.Sockets;
using System.Text;
using Lutra.Cli.Commands.Dev;
using Lutra.Cli.Commands.Dev.Network;

namespace Lutra.Cli.Tests.Dev;

/// <summary>Connections between nodes that are only echo servers.</summary>
public sealed class DevNetworkTests : IDisposable
{
    private readonly DevNetwork network = new();
    private readonly List<TcpListener> nodes = [];
    private readonly List<DevMember> members = [];

    public DevNetworkTests()
    {
        for (var number = 1; number <= 3; number++)
        {
            var node = new TcpListener(IPAddress.Loopback, 0);
            node.Start();
            nodes.Add(node);
            _ = EchoAsync(node);
            members.Add(new DevMember(number, ((IPEndPoint)node.LocalEndpoint).Port, LoopbackPorts.Next(), IsFounder: true));
            network.Connect(members[^1]);
        }
    }

    public void Dispose()
    {
        network.Dispose();
        foreach (var node in nodes)
            node.Dispose();
    }

    [Fact]
    public async Task Data_passes_the_proxy_unchanged()
    {
        using var proxy = await DialAsync(from: 1, to: 2);
        Assert.True(await AnswersAsync(proxy));
    }

    [Fact]
    public async Task A_cut_closes_only_the_connections_of_that_node()
    {
        using var to = await DialAsync(from: 2, to: 1);
        using var from = await DialAsync(from: 1, to: 2);
        using var other = await DialAsync(from: 2, to: 3);
        network.Cut(1);
        Assert.True(network.IsCut(1));
        Assert.False(await AnswersAsync(to));
        Assert.False(await AnswersAsync(from));
        Assert.True(await AnswersAsync(other));
    }

    [Fact]
    public async Task A_cut_node_gets_no_new_connections_until_it_is_healed()
    {
        network.Cut(1);
        using (var to = await DialAsync(from: 3, to: 1))
            Assert.False(await AnswersAsync(to));
        using (var from = await DialAsync(from: 1, to: 3))
            Assert.False(await AnswersAsync(from));
        network.Heal(1);
        using var healed = await DialAsync(from: 1, to: 3);
        Assert.True(await AnswersAsync(healed));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public async Task A_slow_node_has_both_directions_delayed_until_it_is_healed(int from, int to)
    {
        using var link = await DialAsync(from, to);
        network.Slow(1, millis: 100);
        var clock = System.Diagnostics.Stopwatch.StartNew();
        Assert.True(await AnswersAsync(link));
        Assert.True(clock.ElapsedMilliseconds >= 150);
        network.Heal(1);
        Assert.Equal(0, network.DelayOf(1));
    }

    [Fact]
    public void A_port_in_use_is_an_error()
    {
        using var network = new DevNetwork();
        Assert.Contains($"Port {members[0].ClientPort} cannot be used", Assert.Throws<IOException>(() => network.Connect(members[0] with { PeerPort = members[0].ClientPort })).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_dialing_node_is_detected_in_any_fragmentation()
    {
        var said = Encoding.Latin1.GetBytes("GET /raft/stream HTTP/1.1\r\nHost: localhost:9\r\n\r\n\u0001\u00ffLUT1 localhost:2382\u0000 localhost:2380 ");
        for (var piece = 1; piece < said.Length; piece++)
        {
            var detector = new DialerDetector(port => port);
            var heard = said.Chunk(piece).Select(bytes => detector.Read(bytes)).Where(number => number is not null);
            Assert.Equal([2382], heard);
        }
    }

    [Fact]
    public void Detection_gives_up_after_a_limit()
    {
        var detector = new DialerDetector(port => port);
        for (var piece = 0; piece < 100; piece++)
            Assert.Null(detector.Read(new byte[1024]));
        Assert.Null(detector.Read("\r\n\r\nlocalhost:2380 "u8));
    }

    private async Task<TcpClient> DialAsync(int from, int to)
    {
        var proxy = new TcpClient();
        await proxy.ConnectAsync(IPAddress.Loopback, members[to - 1].PeerPort);
        var hello = Encoding.ASCII.GetBytes($"GET /raft/stream HTTP/1.1\r\nHost: localhost:{members[to - 1].PeerPort}\r\n\r\nhello localhost:{members[from - 1].PeerPort} ");
        try
        {
            await proxy.GetStream().WriteAsync(hello);
            await proxy.GetStream().ReadExactlyAsync(new byte[hello.Length]);
        }
        catch (IOException)
        {
            // After the cut, a request gets no response.
        }

        return proxy;
    }

    private static async Task<bool> AnswersAsync(TcpClient proxy)
    {
        try
        {
            var said = new byte[100_000];
            new Random(1).NextBytes(said);
            var heard = new byte[said.Length];
            var writing = proxy.GetStream().WriteAsync(said).AsTask();
            await proxy.GetStream().ReadExactlyAsync(heard);
            await writing;
            return heard.AsSpan().SequenceEqual(said);
        }
        catch (Exception fault) when (fault is IOException or InvalidOperationException)
        {
            return false;
        }
    }

    private static async Task EchoAsync(TcpListener node)
    {
        try
        {
            while (true)
            {
                var from = await node.AcceptTcpClientAsync();
                _ = from.GetStream().CopyToAsync(from.GetStream());
            }
        }
        catch (Exception fault) when (fault is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The test has ended.
        }
    }
}
