using System.IO.Pipelines;
using System.Net;
using System.Text;
using Google.Protobuf;
using Lutra.Client.Grpc;
using Lutra.Client.Rest;
using Lutra.Client.Tests.Support;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Client.Tests.Retry;

/// <summary>Responses that take longer than every timeout to arrive, stall, break off, or are too large.</summary>
[Collection(nameof(RunsAlone))]
public sealed class SlowResponseTests
{
    private const int PieceBytes = 1000;

    private readonly ManualTime time = new();
    private readonly List<long> limits = [];

    public static TheoryData<LutraTransport> Transports => [LutraTransport.Grpc, LutraTransport.Rest];

    [Theory]
    [MemberData(nameof(Transports))]
    public async Task A_response_that_keeps_arriving_outlasts_the_timeouts(LutraTransport transport)
    {
        Assert.Equal(20 * PieceBytes, await ListAsync(transport, async (body, link) =>
        {
            foreach (var piece in body.Chunk(PieceBytes))
            {
                await link.WriteAsync(piece);
                await Task.Delay(TimeSpan.FromSeconds(3), time);
            }

            await link.CompleteAsync();
        }));
        Assert.Equal([16], limits);
        Assert.InRange(time.Elapsed.TotalSeconds, 60, 70);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    public async Task A_response_that_stalls_times_out(LutraTransport transport)
    {
        var failure = await Assert.ThrowsAsync<LutraException>(
            () => ListAsync(transport, async (body, link) => await link.WriteAsync(body.AsMemory(0, PieceBytes))));
        Assert.Equal(LutraError.Unavailable, failure.Error);
        Assert.InRange(time.Elapsed.TotalSeconds, 10, 14);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    public async Task A_page_that_breaks_off_is_asked_for_with_fewer_keys(LutraTransport transport)
    {
        await ListAsync(transport, async (body, link) =>
        {
            await link.WriteAsync(limits[^1] > 2 ? body[..PieceBytes] : body);
            await Task.Delay(TimeSpan.FromSeconds(1), time);
            await link.CompleteAsync(limits[^1] > 2 ? new IOException("reset") : null);
        });
        Assert.Equal([16, 2], limits);
    }

    [Theory]
    [MemberData(nameof(Transports))]
    public async Task A_huge_page_is_refused_before_it_has_arrived(LutraTransport transport)
    {
        await ListAsync(
            transport,
            async (body, link) =>
            {
                await link.WriteAsync(limits[^1] > 2 ? body[..PieceBytes] : body);
                if (limits[^1] <= 2)
                    await link.CompleteAsync();
            },
            valueBytes: limit => limit > 2 ? 17 << 20 : 1);
        Assert.Equal([16, 2], limits);
        Assert.Equal(TimeSpan.Zero, time.Elapsed);
    }

    [Fact]
    public async Task Each_part_of_a_long_event_of_a_watch_counts_as_progress()
    {
        var (pipe, parts) = (new Pipe(), 0);
        var reading = new EventReader(pipe.Reader, int.MaxValue, () => parts++).ReadAsync(default).AsTask();
        foreach (var part in (string[])["data: a", "b", "c"])
        {
            var before = parts;
            await pipe.Writer.WriteAsync(Encoding.ASCII.GetBytes(part));
            await time.DriveUntilAsync(() => parts > before);
        }

        await pipe.Writer.WriteAsync("\n\n"u8.ToArray());
        Assert.Equal("abc"u8.ToArray(), (await reading)?.Data);
    }

    [Fact]
    public async Task The_parts_of_a_long_event_are_taken_from_the_pipe_as_they_arrive()
    {
        using var stop = new CancellationTokenSource();
        var pipe = new Pipe();
        await pipe.Writer.WriteAsync("data: a"u8.ToArray());
        var reading = new EventReader(pipe.Reader, int.MaxValue, received: stop.Cancel).ReadAsync(stop.Token).AsTask();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
        await pipe.Writer.CompleteAsync();
        Assert.Equal(0, (await pipe.Reader.ReadAsync()).Buffer.Length);
    }

    /// <summary>Lists a store with one key, and returns the length of its value.</summary>
    private async Task<int> ListAsync(LutraTransport transport, Func<byte[], PipeWriter, Task> send, Func<long, int>? valueBytes = null)
    {
        var options = new LutraClientOptions { Endpoints = [new Uri("http://a:1")], Time = time };
        await using var client = new LutraClient(options, new Link(transport, limits, valueBytes ?? (_ => 20 * PieceBytes), send));
        await using var keys = client.ListAsync("").GetAsyncEnumerator();
        var first = keys.MoveNextAsync().AsTask();
        await time.DriveAsync(first);
        Assert.True(await first);
        return keys.Current.Value.Length;
    }

    private sealed class Link(LutraTransport transport, List<long> limits, Func<long, int> valueBytes, Func<byte[], PipeWriter, Task> send)
        : HttpMessageHandler, IClientTransport
    {
        public ILutraClient Open(Uri endpoint)
        {
            var http = new HttpClient(this) { Timeout = Timeout.InfiniteTimeSpan };
            var rest = new RestEndpoint(http, endpoint);
            var server = new EtcdConnection(new GrpcChannel(new HttpMessageInvoker(this), endpoint, sendsLutraHeaders: false), "a");
            return transport == LutraTransport.Rest ? rest : new GrpcEndpoint(server, rest, hasUser: false);
        }

        public ValueTask DisposeAsync() => default;

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            limits.Add(request.Content is null
                ? long.Parse(System.Web.HttpUtility.ParseQueryString(request.RequestUri!.Query)["limit"]!)
                : V3.RangeRequest.Parser.ParseFrom((await request.Content.ReadAsByteArrayAsync(cancellationToken))[5..]).Limit);
            var value = new string('v', valueBytes(limits[^1]));
            var reply = new V3.RangeResponse { Header = new() { Revision = 2 }, Count = 1 };
            reply.Kvs.Add(new V3.KeyValue { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8(value) });
            var body = transport == LutraTransport.Grpc ? GrpcFrames.Of(reply) : Encoding.ASCII.GetBytes($$"""
                {"revision":2,"count":1,"more":false,"keys":[{"key":"k","value":"{{value}}","revision":2,"create_revision":2,"version":1}]}
                """);
            var pipe = new Pipe();
            _ = send(body, pipe.Writer);
            var response = new HttpResponseMessage(HttpStatusCode.OK) { Content = new StreamContent(pipe.Reader.AsStream()) };
            response.Content.Headers.ContentLength = body.Length;
            response.Content.Headers.ContentType = new(transport == LutraTransport.Grpc ? "application/grpc" : "application/json");
            response.TrailingHeaders.Add("grpc-status", "0");
            return response;
        }
    }
}
