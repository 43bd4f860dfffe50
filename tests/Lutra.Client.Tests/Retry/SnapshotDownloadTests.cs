using System.IO.Pipelines;
using System.Net;
using Lutra.Client.Rest;
using Lutra.Client.Tests.Support;

namespace Lutra.Client.Tests.Retry;

[Collection(nameof(RunsAlone))]
public sealed class SnapshotDownloadTests
{
    private const string Busy = """{"type":"t","title":"t","status":503,"detail":"Other snapshots.","error":"t","code":"overloaded"}""";

    private readonly ManualTime time = new();
    private readonly Pipe body = new();

    [Theory]
    [InlineData("a:1", 1)]
    [InlineData("a:1,b:2", 2)]
    public async Task A_busy_server_refuses_once_and_then_queues_and_the_timeout_names_its_reason(string endpoints, int refusals)
    {
        List<bool> waited = [];
        var server = new Server(async (request, stop) =>
        {
            waited.Add(!request.Headers.Contains("Lutra-No-Wait"));
            if (waited[^1])
                await Task.Delay(Timeout.Infinite, stop);
            return new HttpResponseMessage(HttpStatusCode.ServiceUnavailable) { Content = new StringContent(Busy) };
        });

        // The time ends during an attempt or between two of them, depending on the timeout.
        foreach (var seconds in Enumerable.Range(10, 30))
        {
            waited.Clear();
            var options = new LutraClientOptions
            {
                Endpoints = Endpoints.ParseList(endpoints),
                Time = time,
                Timeout = TimeSpan.FromSeconds(seconds),
                Random = new Random(1),
            };
            await using var client = new LutraClient(options, server);
            await using var pieces = client.SnapshotAsync().GetAsyncEnumerator();
            var download = pieces.MoveNextAsync().AsTask();
            await time.DriveAsync(download);
            var failure = await Assert.ThrowsAsync<LutraException>(() => download);
            Assert.Matches(@"timed out.*Other snapshots\.$", failure.Message);
            Assert.Equal([.. Enumerable.Repeat(false, refusals), .. Enumerable.Repeat(true, waited.Count - refusals)], waited);
        }
    }

    [Fact]
    public async Task A_pause_of_the_reader_is_no_silence_of_the_server()
    {
        await using var pieces = await PausedAsync(TimeSpan.FromHours(1), health: "ok");
        await body.Writer.WriteAsync("rest"u8.ToArray());
        Assert.True(await pieces.MoveNextAsync());

        var silent = pieces.MoveNextAsync().AsTask();
        await time.DriveAsync(silent);
        var failure = await Assert.ThrowsAsync<LutraException>(() => silent);
        Assert.EndsWith("60 seconds without data. The snapshot is incomplete.", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(7, "ok", true)]
    [InlineData(4, "ok", false)]
    [InlineData(7, null, false)]
    public async Task A_broken_download_names_a_long_pause_if_the_server_is_well(int pauseSeconds, string? health, bool isNamed)
    {
        await using var pieces = await PausedAsync(TimeSpan.FromSeconds(pauseSeconds), health);
        await body.Writer.CompleteAsync(new IOException("reset"));

        var failure = await Assert.ThrowsAsync<LutraException>(() => pieces.MoveNextAsync().AsTask());
        Assert.Contains("The snapshot is incomplete.", failure.Message, StringComparison.Ordinal);
        Assert.Equal(isNamed, failure.Message.Contains($"paused for {pauseSeconds} seconds", StringComparison.Ordinal));
    }

    /// <summary>Reads the first piece, and lets time pass.</summary>
    /// <param name="health">Null: the server is down afterwards.</param>
    private async Task<IAsyncEnumerator<ReadOnlyMemory<byte>>> PausedAsync(TimeSpan pause, string? health)
    {
        var server = new Server((_, _) => Task.FromResult(new HttpResponseMessage { Content = new StreamContent(body.Reader.AsStream()) }));
        var pieces = new RestSnapshot(new HttpClient(server), "http://a:1", "a:1", Status, time).StreamAsync(default, default)
            .GetAsyncEnumerator();
        await body.Writer.WriteAsync("first"u8.ToArray());
        Assert.True(await pieces.MoveNextAsync());
        await time.DriveAsync(Task.Delay(pause, time));
        return pieces;

        ValueTask<NodeStatus> Status(CancellationToken stop) => health is null
            ? throw new LutraException(LutraError.Unavailable, "down")
            : new(new NodeStatus("1", "", null, "", NodeRole.Leader, 1, "1", null, 1, 1, 1, default, default, 1, "", health, []));
    }

    private sealed class Server(Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> answer)
        : HttpMessageHandler, IClientTransport
    {
        public ILutraClient Open(Uri endpoint) => new RestEndpoint(new HttpClient(this) { Timeout = Timeout.InfiniteTimeSpan }, endpoint);

        public ValueTask DisposeAsync() => default;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            request.RequestUri!.AbsolutePath == "/snapshot"
                ? answer(request, cancellationToken)
                : Task.FromResult(new HttpResponseMessage());
    }
}
