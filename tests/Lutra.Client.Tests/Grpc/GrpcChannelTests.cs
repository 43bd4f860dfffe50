using Lutra.Client.Connections;
using Lutra.Client.Grpc;
using Lutra.Protocol.Etcd;

namespace Lutra.Client.Tests.Grpc;

/// <summary>The status of calls whose connection fails.</summary>
public sealed class GrpcChannelTests
{
    // What the handler does if the connection is lost while a call still sends messages.
    private static readonly OperationCanceledException SendingGivenUp = new("The operation was canceled.");

    [Fact]
    public async Task A_stream_whose_sending_is_given_up_with_its_connection_is_broken_and_not_cancelled()
    {
        using var channel = Channel(SendingGivenUp);
        await using var call = channel.Open("etcdserverpb.Watch/Watch", WatchResponse.Parser, CancellationToken.None);
        var failure = await Assert.ThrowsAsync<GrpcException>(() => call.ReadAsync(CancellationToken.None).AsTask());
        Assert.Equal(GrpcException.Unavailable, failure.Status);
    }

    [Fact]
    public async Task And_so_is_a_call_which_then_may_have_been_done()
    {
        using var channel = Channel(SendingGivenUp);
        var failure = await Assert.ThrowsAsync<GrpcException>(() => channel.CallAsync("etcdserverpb.KV/Put", new PutRequest(), PutResponse.Parser, CancellationToken.None).AsTask());
        Assert.Equal(GrpcException.Unavailable, failure.Status);
        Assert.False(failure.IsBeforeSending);
    }

    [Fact]
    public async Task What_the_caller_cancels_is_cancelled()
    {
        using var channel = Channel(SendingGivenUp);
        var cancelled = new CancellationToken(canceled: true);
        await using var call = channel.Open("etcdserverpb.Watch/Watch", WatchResponse.Parser, cancelled);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.ReadAsync(cancelled).AsTask());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => channel.CallAsync("etcdserverpb.KV/Put", new PutRequest(), PutResponse.Parser, cancelled).AsTask());
    }

    [Fact]
    public async Task A_connection_that_ends_before_its_first_request_suggests_TLS()
    {
        var handler = (DelegatingHandler)HttpConnections.Handler(null, TlsOptionNames.Library);
        var connections = (SocketsHttpHandler)handler.InnerHandler!;
        connections.ConnectCallback = (_, _) => new(Stream.Null);
        connections.PlaintextStreamFilter = null;
        using var channel = new GrpcChannel(handler, new Uri("http://localhost"), sendsLutraHeaders: true);
        var failure = await Assert.ThrowsAsync<GrpcException>(
            () => channel.CallAsync("etcdserverpb.KV/Put", new PutRequest(), PutResponse.Parser, CancellationToken.None).AsTask());
        Assert.EndsWith("at its connection limit; if it uses TLS, write https://", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://otter", false)]
    [InlineData("https://otter", true)]
    public async Task A_connection_that_ends_before_its_first_request_is_reported_as_rejected(string endpoint, bool isTlsRefusal)
    {
        // With TLS the real handler would need a server, so its failure is imitated.
        using HttpMessageHandler ending = isTlsRefusal
            ? new FailingHandler(new HttpRequestException())
            : new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, _) => new(Stream.Null) };
        var handler = new EarlyEndHandler(ending, url => $"{url.Host} closed it");
        using var channel = new GrpcChannel(handler, new Uri(endpoint), sendsLutraHeaders: true);
        var failure = await Assert.ThrowsAsync<GrpcException>(
            () => channel.CallAsync("etcdserverpb.KV/Put", new PutRequest(), PutResponse.Parser, CancellationToken.None).AsTask());
        Assert.Equal(("otter closed it", isTlsRefusal), (failure.Message, HttpConnections.IsTlsRefusal(failure)));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public async Task A_protocol_error_suggests_TLS_only_before_the_first_response(int responses, bool suggests)
    {
        var handler = new FailingHandler(new HttpRequestException(HttpRequestError.HttpProtocolError), responses);
        using var channel = new GrpcChannel(handler, new Uri("http://otter"), sendsLutraHeaders: false);
        await Assert.ThrowsAsync<GrpcException>(PutAsync);
        var failure = await Assert.ThrowsAsync<GrpcException>(PutAsync);
        Assert.Equal(suggests, failure.Message.Contains("https://", StringComparison.Ordinal));

        Task PutAsync() => channel.CallAsync("etcdserverpb.KV/Put", new PutRequest(), PutResponse.Parser, CancellationToken.None).AsTask();
    }

    private static GrpcChannel Channel(Exception failure) => new(new HttpMessageInvoker(new FailingHandler(failure)), new Uri("http://otter"), sendsLutraHeaders: true);

    private sealed class FailingHandler(Exception failure, int responses = 0) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            responses-- > 0 ? Task.FromResult(new HttpResponseMessage()) : Task.FromException<HttpResponseMessage>(failure);
    }
}
