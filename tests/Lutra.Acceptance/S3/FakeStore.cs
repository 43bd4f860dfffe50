using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Lutra.Acceptance.S3;

/// <summary>An HTTP server on loopback that responds as a test tells it to, and then closes the connection.</summary>
internal sealed class FakeStore : IAsyncDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource stopping = new();
    private readonly Func<FakeStore, Stream, CancellationToken, Task> respond;
    private readonly Task accepting;

    /// <param name="respond">Is called after the head of a request has been read.</param>
    public FakeStore(Func<FakeStore, Stream, CancellationToken, Task> respond)
    {
        this.respond = respond;

        // Linux would grow the buffer to 32 MiB, so that a whole upload could arrive long before the test reads it.
        listener.Server.ReceiveBufferSize = 256 * 1024;
        listener.Start();
        accepting = AcceptAsync();
    }

    /// <summary>The request line and the headers of each request.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public Uri Endpoint => new($"http://{listener.LocalEndpoint}");

    public static async Task SendAsync(Stream client, string body, int? length = null, int status = 200) => await client.WriteAsync(
        Encoding.UTF8.GetBytes($"HTTP/1.1 {status} -\r\nConnection: close\r\nContent-Length: {length ?? body.Length}\r\n\r\n{body}"));

    public static Task RefuseAsync(Stream client, int status, string code, string message = "Refused") =>
        SendAsync(client, $"<Error><Code>{code}</Code><Message>{message}</Message></Error>", status: status);

    /// <summary>A page of a listing of s3://bucket/prefix. Names that end with '/' are common prefixes.</summary>
    public static string Page(string? next, params string[] names) =>
        $"<ListBucketResult><Name>bucket</Name><IsTruncated>{(next is null ? "false" : "true")}</IsTruncated>"
        + $"<NextContinuationToken>{next}</NextContinuationToken>{string.Concat(names.Select(EntryOf))}</ListBucketResult>";

    /// <summary>The body of the latest request.</summary>
    public async Task<string> ReadBodyAsync(Stream client)
    {
        var head = Requests.Last();
        if (head.Contains("100-continue", StringComparison.OrdinalIgnoreCase))
            await client.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray());
        var length = head.Split("Content-Length: ") is [_, var rest] ? rest.Split('\r')[0] : "0";
        var body = new byte[int.Parse(length, CultureInfo.InvariantCulture)];
        await client.ReadExactlyAsync(body);
        return Encoding.UTF8.GetString(body);
    }

    public S3Destination Bucket(double timeoutSeconds = 120) =>
        new("s3://bucket/prefix", Minio.OptionsFor(Endpoint, timeoutSeconds: timeoutSeconds));

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await accepting;
        listener.Dispose();
        stopping.Dispose();
    }

    private static string EntryOf(string name) => name.EndsWith('/')
        ? $"<CommonPrefixes><Prefix>prefix/{name}</Prefix></CommonPrefixes>"
        : $"<Contents><Key>prefix/{name}</Key><Size>1</Size></Contents>";

    private async Task AcceptAsync()
    {
        List<Task> served = [];
        try
        {
            while (true)
                served.Add(ServeAsync(await listener.AcceptTcpClientAsync(stopping.Token)));
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(served);
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        try
        {
            var (stream, head, next) = (client.GetStream(), "", new byte[1]);
            for (; !head.EndsWith("\r\n\r\n", StringComparison.Ordinal); head += (char)next[0])
                await stream.ReadExactlyAsync(next, stopping.Token);
            Requests.Enqueue(head);
            await respond(this, stream, stopping.Token);
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            // The client or the test has ended.
        }
        finally
        {
            client.Dispose();
        }
    }
}
