using System.Net;
using System.Net.Sockets;
using System.Text;
using Lutra.Server.Port;
using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.Port;

public sealed class SharedPortTests
{
    [Fact]
    public async Task Http11_and_cleartext_http2_share_the_address()
    {
        await using var server = await RunningServer.StartAsync();
        foreach (var version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
        {
            using var put = Request(HttpMethod.Put, "/key/a", version);
            put.Content = new StringContent("""{"value":"otter"}""");
            put.Content.Headers.ContentType = null;
            using var done = await server.Http.SendAsync(put);
            Assert.Equal((HttpStatusCode.OK, version), (done.StatusCode, done.Version));

            using var get = Request(HttpMethod.Get, "/key/a", version);
            using var found = await server.Http.SendAsync(get);
            Assert.Equal(version, found.Version);
            Assert.Contains("\"otter\"", await found.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("If-Match", "")]
    [InlineData("If-None-Match", "")]
    [InlineData("Idempotency-Key", "")]
    [InlineData("Idempotency-Key", "café")]
    public async Task A_header_that_is_empty_or_not_UTF8_is_refused_over_both_protocols(string header, string latin1)
    {
        await using var server = await RunningServer.StartAsync();
        using var handler = new SocketsHttpHandler { UseProxy = false, RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1 };
        using var http = new HttpClient(handler) { BaseAddress = server.Http.BaseAddress };
        foreach (var version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
        {
            using var put = Request(HttpMethod.Put, "/key/a", version);
            put.Content = new StringContent("""{"value":"otter"}""", null, "application/json");
            put.Headers.TryAddWithoutValidation(header, latin1);
            using var refused = await http.SendAsync(put);
            Assert.Equal((HttpStatusCode.BadRequest, version), (refused.StatusCode, refused.Version));
        }
    }

    [Fact]
    public async Task Many_streams_of_one_http2_connection_are_served()
    {
        await using var server = await RunningServer.StartAsync();
        var answers = await Task.WhenAll(Enumerable.Range(0, 200).Select(async i =>
        {
            using var put = Request(HttpMethod.Put, $"/key/{i}", HttpVersion.Version20);
            put.Content = new ByteArrayContent(new byte[10_000]);
            put.Content.Headers.ContentType = new("application/octet-stream");
            using var done = await server.Http.SendAsync(put);
            return done.StatusCode;
        }));
        Assert.All(answers, status => Assert.Equal(HttpStatusCode.OK, status));
    }

    [Fact]
    public async Task A_key_of_64_KiB_fits_the_path_of_http2()
    {
        await using var server = await RunningServer.StartAsync();
        var path = string.Concat(Enumerable.Repeat("%EE", LutraLimits.KeySizeBytesMax));
        await server.Store.PutAsync(new PutOperation(Enumerable.Repeat((byte)0xee, LutraLimits.KeySizeBytesMax).ToArray(), default));
        using var get = Request(HttpMethod.Get, $"/key/{path}", HttpVersion.Version20);
        using var answer = await server.Http.SendAsync(get);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    [Fact]
    public async Task The_preface_may_come_byte_by_byte()
    {
        await using var server = await RunningServer.StartAsync();
        using var socket = await server.DialAsync();
        foreach (var one in "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray())
            await socket.SendAsync(new[] { one });
        await socket.SendAsync(new byte[] { 0, 0, 0, 4, 0, 0, 0, 0, 0 });

        // The server's own SETTINGS frame: type 4 on stream 0.
        var frame = new byte[9];
        await ReadExactlyAsync(socket, frame);
        Assert.Equal(4, frame[3]);
    }

    [Fact]
    public async Task A_request_may_come_byte_by_byte()
    {
        await using var server = await RunningServer.StartAsync();
        using var socket = await server.DialAsync();
        foreach (var one in "PUT /key/a HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 13\r\n\r\n{\"value\":\"x\"}"u8.ToArray())
            await socket.SendAsync(new[] { one });
        Assert.StartsWith("HTTP/1.1 200 ", await ReadToEndAsync(socket), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PROPFIND /key/a HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n", "HTTP/1.1 405 ")]
    [InlineData("PR\0\0\r\n\r\n", "HTTP/1.1 400 ")]
    [InlineData("\u0016\u0003\u0001\u0002\0\u0001\0\u0001\u00fc\u0003\u0003", "HTTP/1.1 400 ")]
    [InlineData("GET / HTTP/9.9\r\n\r\n", "HTTP/1.1 505 ")]
    [InlineData("GET /key/a HTTP/1.1\r\n\r\n", "HTTP/1.1 400 ")]
    [InlineData("GET /key/%00 HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 400 ")]
    [InlineData("GET /key/\u00e4 HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 400 ")]
    public async Task Garbage_is_refused(string sent, string answered)
    {
        await using var server = await RunningServer.StartAsync();
        using var socket = await server.DialAsync();
        await socket.SendAsync(Encoding.Latin1.GetBytes(sent));
        var answer = new byte[answered.Length];
        await ReadExactlyAsync(socket, answer);
        Assert.Equal(answered, Encoding.Latin1.GetString(answer));
        Assert.Equal(200, (await server.SendAsync("PUT", "/key/a", "", """{"value":"x"}""")).Status);
    }

    [Fact]
    public async Task Garbage_after_the_http2_preface_is_refused()
    {
        await using var server = await RunningServer.StartAsync();
        using var socket = await server.DialAsync();
        await socket.SendAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());
        await socket.SendAsync(Enumerable.Repeat((byte)0xff, 4096).ToArray());
        await ReadToEndAsync(socket);
        Assert.Equal(200, (await server.SendAsync("PUT", "/key/a", "", """{"value":"x"}""")).Status);
    }

    [Fact]
    public async Task A_request_line_beyond_the_limit_is_refused()
    {
        await using var server = await RunningServer.StartAsync();
        using var socket = await server.DialAsync();
        await socket.SendAsync(Encoding.ASCII.GetBytes($"GET /key/{new string('a', 256 * 1024)} HTTP/1.1\r\nHost: x\r\n\r\n"));
        Assert.StartsWith("HTTP/1.1 414 ", await ReadToEndAsync(socket), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("PR")]
    public async Task A_silent_connection_is_dropped(string sent)
    {
        await using var server = await RunningServer.StartAsync(options => options with { ClassifyTimeout = TimeSpan.FromMilliseconds(50) });
        try
        {
            using var silent = await server.DialAsync();
            await silent.SendAsync(Encoding.ASCII.GetBytes(sent));
            Assert.Empty(await ReadToEndAsync(silent));
        }
        catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
        {
            // On a busy machine the timeout expires before the test has sent anything.
        }
    }

    [Fact]
    public async Task The_number_of_silent_connections_is_limited()
    {
        await using var server = await RunningServer.StartAsync(options => options with { UnclassifiedMax = 2 });
        using var first = await server.DialAsync();
        using var second = await server.DialAsync();
        var (firstRead, secondRead) = (ReadToEndAsync(first), ReadToEndAsync(second));

        // The server counts connections in any order, so it may refuse any of the three. It still serves the others.
        var refused = await Task.WhenAny(firstRead, secondRead, DialAndReadToEndAsync(server));
        Assert.Equal("", await refused);
        var (accepted, response) = refused == firstRead ? (second, secondRead) : (first, firstRead);
        await accepted.SendAsync("GET /livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"u8.ToArray());
        Assert.StartsWith("HTTP/1.1 200 ", await response, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_number_of_connections_is_limited()
    {
        await using var server = await RunningServer.StartAsync(options => options with { ConnectionsMax = 1 });
        using var first = await server.DialAsync();
        await first.SendAsync("GET /livez HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray());
        await ReadExactlyAsync(first, new byte[12]);
        Assert.Equal("", await DialAndReadToEndAsync(server));
    }

    [Fact]
    public async Task Stopping_drains_requests_but_not_idle_connections()
    {
        var held = new HeldRequests();
        await using var server = await RunningServer.StartAsync(options => held.AddTo(options) with { StopTimeout = TimeSpan.FromHours(1) });
        using var silent = await server.DialAsync();
        using var one = Request(HttpMethod.Get, HeldRequests.Path, HttpVersion.Version11);
        using var two = Request(HttpMethod.Get, HeldRequests.Path, HttpVersion.Version20);
        var first = server.Http.SendAsync(one);
        var second = server.Http.SendAsync(two);
        await held.ArrivedAsync(2);

        var stopped = server.Server.StopAsync();
        Assert.False(stopped.IsCompleted);
        held.Release();
        Assert.Equal(HttpStatusCode.OK, (await first).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await second).StatusCode);
        await stopped.WaitAsync(TimeSpan.FromSeconds(120));
        await Assert.ThrowsAnyAsync<SocketException>(server.DialAsync);
    }

    [Fact]
    public async Task A_port_in_use_is_explained()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var server = await RunningServer.StartAsync();
        foreach (var host in new[] { "127.0.0.1", "localhost" })
        {
            var options = new LutraServerOptions { Address = $"{host}:{server.Port}" };
            var refused = await Assert.ThrowsAsync<ListenException>(() => LutraServer.StartAsync(node, options));
            Assert.Equal($"{host}:{server.Port} is in use by another process. Stop it, or choose another address with LutraServerOptions.Address.", refused.Message);
        }
    }

    [Fact]
    public async Task An_address_of_another_machine_is_explained()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var options = new LutraServerOptions { Address = "203.0.113.7:2379", InsecureListen = true };
        var refused = await Assert.ThrowsAsync<ListenException>(() => LutraServer.StartAsync(node, options));
        Assert.Contains("not an address of this machine", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0.0.0.0:0")]
    [InlineData("[::]:0")]
    [InlineData("192.0.2.1:0")]
    public async Task Listening_beyond_loopback_needs_a_flag(string address)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var refused = await Assert.ThrowsAsync<ListenException>(
            () => LutraServer.StartAsync(node, new LutraServerOptions { Address = address }));
        Assert.Contains("LutraServerOptions.InsecureListen", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_interfaces_are_served_with_the_flag()
    {
        await using var server = await RunningServer.StartAsync(options => options with { Address = "0.0.0.0:0", InsecureListen = true });
        Assert.Equal(200, (await server.SendAsync("GET", "/livez")).Status);
    }

    private static HttpRequestMessage Request(HttpMethod method, string target, Version version) =>
        new(method, target) { Version = version, VersionPolicy = HttpVersionPolicy.RequestVersionExact };

    private static async Task ReadExactlyAsync(Socket socket, byte[] target)
    {
        await using var stream = new NetworkStream(socket, ownsSocket: false);
        await stream.ReadExactlyAsync(target).AsTask().WaitAsync(TimeSpan.FromSeconds(120));
    }

    private static async Task<string> DialAndReadToEndAsync(RunningServer server)
    {
        try
        {
            using var socket = await server.DialAsync();
            return await ReadToEndAsync(socket);
        }
        catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
        {
            // The reset arrived before the client had noticed that it was connected.
            return "";
        }
    }

    private static async Task<string> ReadToEndAsync(Socket socket)
    {
        await using var stream = new NetworkStream(socket);
        using var all = new MemoryStream();
        try
        {
            await stream.CopyToAsync(all).WaitAsync(TimeSpan.FromSeconds(120));
        }
        catch (IOException)
        {
            // A reset is also the end.
        }

        return Encoding.Latin1.GetString(all.ToArray());
    }
}
