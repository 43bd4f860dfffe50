using System.Net;
using Lutra.Client.Connections;
using Lutra.Client.Login;
using Lutra.Client.Rest;
using Lutra.Tls;

namespace Lutra.Client.Grpc;

/// <summary>
/// etcd's API over gRPC, to Lutra's and etcd's servers. One connection per server carries all calls and watches. Endpoints with a path
/// belong to a Lutra API that is mounted in another application; they get REST requests.
/// </summary>
public sealed class GrpcTransport : IClientTransport
{
    private readonly Func<string?>? token;
    private readonly HttpMessageInvoker calls;
    private readonly HttpClient http;
    private readonly Lazy<RestTransport> plain;
    private readonly bool hasUser;

    /// <summary>Creates the transport without connecting yet.</summary>
    /// <param name="tls">TLS settings for https:// endpoints; null: the system's defaults.</param>
    /// <param name="token">Returns the access token for each call; null: no token.</param>
    /// <exception cref="TlsException">A certificate or key file is invalid.</exception>
    public GrpcTransport(ClientTlsOptions? tls = null, Func<string?>? token = null)
        : this(tls, TlsOptionNames.Library, token, null)
    {
    }

    internal GrpcTransport(ClientTlsOptions? tls, TlsOptionNames names, Func<string?>? token, LoginSession? session)
    {
        this.token = token;
        hasUser = session is not null;
        var handler = WithLogin(HttpConnections.Handler(tls, names), session);
        calls = new HttpMessageInvoker(handler);
        http = new HttpClient(new Http2Only(handler), disposeHandler: false)
        {
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = HttpConnections.ResponseBytesMax,
        };
        plain = new Lazy<RestTransport>(() => new RestTransport(tls, names, session));
    }

    /// <inheritdoc/>
    public ILutraClient Open(Uri endpoint)
    {
        if (endpoint.AbsolutePath != "/")
            return plain.Value.Open(endpoint);
        var server = new EtcdConnection(new GrpcChannel(calls, endpoint, sendsLutraHeaders: true, token), Endpoints.Name(endpoint));
        return new GrpcEndpoint(server, new RestEndpoint(http, endpoint), hasUser);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        calls.Dispose();
        if (plain.IsValueCreated)
            await plain.Value.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Creates a channel with a connection of its own, for callers that send etcd's messages themselves.</summary>
    /// <exception cref="TlsException">A certificate or key file is invalid.</exception>
    internal static GrpcChannel OpenChannel(
        Uri endpoint, ClientTlsOptions? tls, TlsOptionNames names, LoginSession? session, bool sendsLutraHeaders = false) =>
        new(WithLogin(HttpConnections.Handler(tls, names, isSingle: true), session), endpoint, sendsLutraHeaders);

    private static HttpMessageHandler WithLogin(HttpMessageHandler connections, LoginSession? session) =>
        session is null ? connections : new TokenHandler(connections, session, restRoot: null);

    /// <summary>Sends REST requests over the gRPC connection.</summary>
    private sealed class Http2Only(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.Version = HttpVersion.Version20;
            request.VersionPolicy = HttpVersionPolicy.RequestVersionExact;
            return base.SendAsync(request, cancellationToken);
        }
    }
}
