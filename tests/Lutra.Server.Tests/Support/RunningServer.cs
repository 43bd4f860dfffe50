using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Lutra.Server.Logging;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Tests.Support;

/// <summary>A real server on a free port with a node in memory, and ways to call it.</summary>
internal sealed class RunningServer : IAsyncDisposable
{
    private static ILoggerFactory WarningsOnly => LogOutput.Open(LogLevel.Warning, LogOutput.StandardError(LogStyle.Plain));

    private RunningServer(LutraServer server, LutraNode store)
    {
        Server = server;
        Store = store;
        Http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://127.0.0.1:{Port}") };
    }

    public LutraServer Server { get; }

    public LutraNode Store { get; }

    public HttpClient Http { get; }

    public int Port => Server.Address.Port;

    public static async Task<RunningServer> StartAsync(Func<LutraServerOptions, LutraServerOptions>? change = null) =>
        await StartAsync(await LutraNode.StartInMemoryAsync(), change);

    /// <summary>Takes ownership of the node.</summary>
    public static async Task<RunningServer> StartAsync(LutraNode node, Func<LutraServerOptions, LutraServerOptions>? change = null)
    {
        var options = new LutraServerOptions { Address = "localhost:0", Logging = WarningsOnly, ClassifyTimeout = TimeSpan.FromSeconds(120) };
        try
        {
            return new RunningServer(await LutraServer.StartAsync(node, change?.Invoke(options) ?? options), node);
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    /// <summary>Sends a request with exactly this target, and reads the response until the connection ends.</summary>
    public Task<Answer> SendAsync(string method, string target, string headers = "", byte[]? body = null) =>
        RawHttp.SendAsync(Port, method, target, headers, body);

    public Task<Answer> SendAsync(string method, string target, string headers, string body) =>
        SendAsync(method, target, headers, Encoding.UTF8.GetBytes(body));

    public Task<Socket> DialAsync() => RawHttp.DialAsync(Port);

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Server.DisposeAsync();
        await Store.DisposeAsync();
    }
}

/// <summary>An HTTP/1.1 response as it was received.</summary>
internal sealed record Answer(int Status, IReadOnlyDictionary<string, string> Headers, byte[] Body)
{
    public string Text => Encoding.UTF8.GetString(Body);

    public JsonElement Json => JsonElement.Parse(Body);

    public static Answer Parse(byte[] bytes)
    {
        var end = bytes.AsSpan().IndexOf("\r\n\r\n"u8);
        Assert.True(end > 0, $"No answer: '{Encoding.Latin1.GetString(bytes)}'");
        var lines = Encoding.Latin1.GetString(bytes, 0, end).Split("\r\n");
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var line in lines[1..])
            headers[line[..line.IndexOf(':')]] = line[(line.IndexOf(':') + 1)..].Trim();
        var body = bytes[(end + 4)..];
        if (headers.GetValueOrDefault("Transfer-Encoding") == "chunked")
            body = Unchunk(body);
        return new Answer(int.Parse(lines[0].Split(' ')[1]), headers, body);
    }

    private static byte[] Unchunk(ReadOnlySpan<byte> chunks)
    {
        var whole = new List<byte>();
        while (true)
        {
            var line = chunks.IndexOf("\r\n"u8);
            var length = Convert.ToInt32(Encoding.ASCII.GetString(chunks[..line]), 16);
            if (length == 0)
                return [.. whole];
            whole.AddRange(chunks.Slice(line + 2, length));
            chunks = chunks[(line + 4 + length)..];
        }
    }
}
