using System.Net.Sockets;
using System.Text;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Etcd;

/// <summary>What becomes of an HTTP/1.1 connection when a call of the gateway ends before its body does.</summary>
public sealed class GatewayConnectionTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    private const string Version = "GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

    [Theory]
    [InlineData("watch", "1H", """{"create_request":{"key":"not base64!"}} """, "")]
    [InlineData("lease/keepalive", "1H", """{"ID":"x"}{"ID":"1"}""", "")]
    [InlineData("watch", "100m", """{"create_request":{"key":"YQ=="}}""", """{"progress_request":{}}""")]
    [InlineData("lease/keepalive", "100m", """{"ID":"1"}{"ID""", """ ":"1"}""")]
    public async Task The_next_request_is_served_after_a_stream_has_failed(string path, string timeout, string sent, string late)
    {
        await using var connection = await ConnectAsync();
        using var lines = new StreamReader(connection);

        await SendAsync(connection, $"{Head(path)}Grpc-Timeout: {timeout}\r\nContent-Length: {sent.Length + late.Length}\r\n\r\n{sent}");
        while (await lines.ReadLineAsync() is not ("0" or null))
        {
            // The response ends with an empty chunk.
        }

        await SendAsync(connection, late + Version);

        Assert.StartsWith("\r\nHTTP/1.1 200 ", await lines.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_malformed_chunk_is_refused()
    {
        await using var connection = await ConnectAsync();
        using var lines = new StreamReader(connection);

        await SendAsync(connection, $"{Head("kv/range")}Transfer-Encoding: chunked\r\nConnection: close\r\n\r\nzz\r\n");

        Assert.StartsWith("HTTP/1.1 400 ", await lines.ReadLineAsync(), StringComparison.Ordinal);
    }

    private static string Head(string path) => $"POST /v3/{path} HTTP/1.1\r\nHost: localhost\r\n";

    private static ValueTask SendAsync(Stream connection, string text) => connection.WriteAsync(Encoding.ASCII.GetBytes(text));

    private async Task<NetworkStream> ConnectAsync() => new(await RawHttp.DialAsync(node.Served.Server.Address.Port), ownsSocket: true);
}
