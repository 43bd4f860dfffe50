using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using Google.Protobuf;
using Lutra.Client.Connections;
using Lutra.Protocol.Http;
using Lutra.Tls;

namespace Lutra.Client.Grpc;

/// <summary>A gRPC client of one server, over HTTP/2 with or without TLS. Thread-safe.</summary>
internal sealed class GrpcChannel : IDisposable
{
    private static readonly MediaTypeHeaderValue MediaType = new("application/grpc");

    private readonly HttpMessageInvoker http;
    private readonly string address;
    private readonly ConcurrentDictionary<string, Uri> urls = [];
    private readonly bool ownsHttp;
    private readonly bool sendsLutraHeaders;
    private readonly Func<string?>? token;
    private int serverKind;
    private volatile bool hasResponded;

    /// <summary>Creates a channel with its own connection that sends no headers of Lutra.</summary>
    /// <param name="token">Returns the access token for each call; null: no token.</param>
    /// <exception cref="TlsException">A certificate or key file is invalid.</exception>
    public GrpcChannel(Uri endpoint, ClientTlsOptions? tls = null, Func<string?>? token = null)
        : this(HttpConnections.Handler(tls, TlsOptionNames.Library, isSingle: true), endpoint, sendsLutraHeaders: false, token)
    {
    }

    /// <summary>Creates a channel that disposes its handler.</summary>
    internal GrpcChannel(HttpMessageHandler handler, Uri endpoint, bool sendsLutraHeaders, Func<string?>? token = null)
        : this(new HttpMessageInvoker(handler), endpoint, sendsLutraHeaders, token) =>
        ownsHttp = true;

    /// <param name="sendsLutraHeaders">Ask Lutra's servers for the details that etcd's API lacks.</param>
    internal GrpcChannel(HttpMessageInvoker http, Uri endpoint, bool sendsLutraHeaders, Func<string?>? token = null)
    {
        this.http = http;
        this.token = token;
        this.sendsLutraHeaders = sendsLutraHeaders;
        address = endpoint.ToString().TrimEnd('/');
    }

    /// <summary>Whether the server is Lutra; null before its first answer.</summary>
    internal bool? IsLutra => Volatile.Read(ref serverKind) switch
    {
        0 => null,
        var known => known > 0,
    };

    /// <inheritdoc cref="IPingable.IsDegraded"/>
    internal bool IsDegraded { get; private set; }

    /// <summary>Calls a unary method. Throws <see cref="GrpcException"/> if it fails.</summary>
    /// <param name="method">Such as "etcdserverpb.KV/Put".</param>
    public ValueTask<TReply> CallAsync<TReply>(string method, IMessage request, MessageParser<TReply> parser, CancellationToken cancellationToken)
        where TReply : class, IMessage<TReply> => CallAsync(method, request, parser, default, cancellationToken);

    internal async ValueTask<TReply> CallAsync<TReply>(
        string method, IMessage request, MessageParser<TReply> parser, GrpcMetadata metadata, CancellationToken cancellationToken)
        where TReply : class, IMessage<TReply>
    {
        using var content = new ByteArrayContent(GrpcFrames.Of(request));
        using var response = await SendAsync(method, content, metadata, cancellationToken).ConfigureAwait(false);
        try
        {
            using var frames = new GrpcFrameReader(await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false));
            var reply = await frames.ReadAsync(parser, cancellationToken).ConfigureAwait(false);

            // The trailers are available only after the whole body was read.
            if (reply is not null && await frames.ReadAsync(parser, cancellationToken).ConfigureAwait(false) is not null)
                throw new GrpcException(GrpcException.Unavailable, "The response contains more than one message.");
            GrpcStatus.Check(response);
            return reply ?? throw new GrpcException(GrpcException.Unavailable, "The response contains no message.");
        }
        catch (Exception broken) when (IsBroken(broken, cancellationToken))
        {
            throw Broken(broken);
        }
    }

    /// <summary>Calls a unary method whose reply is too large to hold in memory.</summary>
    /// <param name="read">Reads the body, including gRPC's frame prefix, to its end. The body of a failed call is empty.</param>
    internal async ValueTask<TReply> CallAsync<TReply>(
        string method, IMessage request, Func<Stream, CancellationToken, ValueTask<TReply?>> read, CancellationToken cancellationToken)
        where TReply : class
    {
        using var content = new ByteArrayContent(GrpcFrames.Of(request));
        using var response = await SendAsync(method, content, default, cancellationToken).ConfigureAwait(false);
        try
        {
            var reply = await read(await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
            GrpcStatus.Check(response);
            return reply ?? throw new GrpcException(GrpcException.Unavailable, "The response contains no message.");
        }
        catch (Exception broken) when (IsBroken(broken, cancellationToken))
        {
            throw Broken(broken);
        }
    }

    /// <summary>Starts a bidirectional streaming call.</summary>
    public GrpcStream<TReply> Open<TReply>(string method, MessageParser<TReply> parser, CancellationToken cancellationToken)
        where TReply : class, IMessage<TReply> => Open(method, parser, default, cancellationToken);

    internal GrpcStream<TReply> Open<TReply>(string method, MessageParser<TReply> parser, GrpcMetadata metadata, CancellationToken cancellationToken)
        where TReply : class, IMessage<TReply> => new((outgoing, ending) => SendAsync(method, outgoing, metadata, ending), parser, cancellationToken);

    public void Dispose()
    {
        if (ownsHttp)
            http.Dispose();
    }

    /// <summary>
    /// Whether the connection failed. If it fails while a stream still sends, HttpClient reports a cancellation that the caller did not
    /// request.
    /// </summary>
    /// <param name="wanted">The caller's token.</param>
    internal static bool IsBroken(Exception failure, CancellationToken wanted) =>
        failure is HttpRequestException or IOException || (failure is OperationCanceledException && !wanted.IsCancellationRequested);

    internal static GrpcException Broken(Exception cause) => new(GrpcException.Unavailable, HttpConnections.RejectionIn(cause) ?? $"The connection was lost: {cause.GetBaseException().Message}", cause);

    private async Task<HttpResponseMessage> SendAsync(string method, HttpContent content, GrpcMetadata metadata, CancellationToken cancellationToken)
    {
        content.Headers.ContentType = MediaType;
        using var request = new HttpRequestMessage(HttpMethod.Post, urls.GetOrAdd(method, static (method, address) => new Uri($"{address}/{method}"), address))
        {
            Content = content,
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        request.Headers.TryAddWithoutValidation("te", "trailers");
        if (sendsLutraHeaders)
            request.Headers.TryAddWithoutValidation(LutraHeaders.GrpcClient, "1");
        if (token?.Invoke() is { } proof)
            request.Headers.TryAddWithoutValidation("token", proof);
        if (metadata.Name is { } name)
            request.Headers.TryAddWithoutValidation(name, metadata.Value);
        try
        {
            // HttpMessageInvoker returns when the headers arrive, unlike HttpClient by default.
            var response = await http.SendAsync(request, cancellationToken).ConfigureAwait(false);
            hasResponded = true;
            if (sendsLutraHeaders)
                Volatile.Write(ref serverKind, GrpcStatus.IsLutra(response) ? 1 : -1);
            IsDegraded = response.Headers.Contains(LutraHeaders.Degraded);
            await HttpErrorResponse.RefuseAsync(response, cancellationToken).ConfigureAwait(false);
            return response;
        }
        catch (HttpRequestException failure) when (HttpConnections.IsBeforeSending(failure))
        {
            throw new GrpcException(GrpcException.Unavailable, $"It cannot be reached: {HttpConnections.ReasonOf(failure)}", failure) { IsBeforeSending = true };
        }
        catch (HttpRequestException other) when (IsOtherProtocol(other))
        {
            throw Broken(new ConnectionRejectedException("it does not use HTTP/2 without TLS; if it uses TLS, write https://"));
        }
        catch (Exception broken) when (IsBroken(broken, cancellationToken))
        {
            throw Broken(broken);
        }
    }

    // A stream that the server resets is a protocol error too.
    private bool IsOtherProtocol(HttpRequestException failure) =>
        !hasResponded && address.StartsWith("http://", StringComparison.Ordinal)
        && failure.HttpRequestError is HttpRequestError.HttpProtocolError or HttpRequestError.InvalidResponse;
}
