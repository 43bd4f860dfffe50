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
        listener.Start();
        accepting = AcceptAsync();
    }

    /// <summary>The request line and the headers of each request.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public static Task SendAsync(Stream client, string body, int? length = null) => client.WriteAsync(Encoding.UTF8.GetBytes(
        string.Create(CultureInfo.InvariantCulture, $"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {length ?? body.Length}\r\n\r\n{body}"))).AsTask();

    public S3Destination Bucket(double timeoutSeconds = 120) =>
        new("s3://bucket/prefix", Minio.OptionsFor(new Uri($"http://{listener.LocalEndpoint}"), timeoutSeconds: timeoutSeconds));

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await accepting;
        listener.Dispose();
        stopping.Dispose();
    }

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
