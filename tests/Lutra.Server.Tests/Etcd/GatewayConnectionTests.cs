using System.Net.Sockets;
using System.Text;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Etcd;

/// <summary>What becomes of an HTTP/1.1 connection when a call of the gateway ends before its body does.</summary>
public sealed class GatewayConnectionTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    private const string Version = "GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

    [Theory]
    [InlineData("/v3/watch", "1H", """{"create_request":{"key":"not base64!"}} """, "")]
    [InlineData("/v3/lease/keepalive", "1H", """{"ID":"x"}{"ID":"1"}""", "")]
    [InlineData("/v3/watch", "100m", """{"create_request":{"key":"YQ=="}}""", """{"progress_request":{}}""")]
    [InlineData("/v3/lease/keepalive", "100m", """{"ID":"1"}{"ID""", """ ":"1"}""")]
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

    [Theory]
    [InlineData("/v3/kv/range", "zz")]
    [InlineData("/v3/kv/range", "ffffffff")]
    [InlineData("/txn", "zz")]
    [InlineData("/txn", "ffffffff")]
    public async Task A_malformed_chunk_is_refused_and_the_end_of_the_connection_announced(string path, string size)
    {
        await using var connection = await ConnectAsync();
        using var lines = new StreamReader(connection);

        await SendAsync(connection, $"{Head(path)}Transfer-Encoding: chunked\r\n\r\n{size}\r\n");

        var response = await lines.ReadToEndAsync();
        Assert.StartsWith("HTTP/1.1 400 ", response, StringComparison.Ordinal);
        Assert.Contains("\r\nConnection: close\r\n", response, StringComparison.Ordinal);
    }

    private static string Head(string path) => $"POST {path} HTTP/1.1\r\nHost: localhost\r\n";

    private static ValueTask SendAsync(Stream connection, string text) => connection.WriteAsync(Encoding.ASCII.GetBytes(text));

    private async Task<NetworkStream> ConnectAsync() => new(await RawHttp.DialAsync(node.Served.Server.Address.Port), ownsSocket: true);
}
