using Lutra.Client.Connections;
using Lutra.Client.Login;
using Lutra.Tls;

namespace Lutra.Client.Rest;

/// <summary>REST over HTTP/1.1 with persistent connections.</summary>
public sealed class RestTransport : IClientTransport
{
    private readonly HttpMessageHandler connections;
    private readonly LoginSession? session;

    /// <summary>Creates the transport without connecting yet.</summary>
    /// <param name="tls">TLS settings for https:// endpoints; null: the system's defaults.</param>
    /// <exception cref="TlsException">A certificate or key file is invalid.</exception>
    public RestTransport(ClientTlsOptions? tls = null)
        : this(tls, TlsOptionNames.Library, null)
    {
    }

    internal RestTransport(ClientTlsOptions? tls, TlsOptionNames names, LoginSession? session) =>
        (connections, this.session) = (HttpConnections.Handler(tls, names), session);

    /// <inheritdoc/>
    public ILutraClient Open(Uri endpoint) => Open(endpoint, HttpConnections.ResponseBytesMax);

    internal RestEndpoint Open(Uri endpoint, int answerSizeBytesMax)
    {
        HttpMessageHandler handler = session is null ? connections : new TokenHandler(connections, session, restRoot: LoginSession.ServerOf(endpoint));
        var http = new HttpClient(handler, disposeHandler: false)
        {
            Timeout = Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = answerSizeBytesMax,
        };
        return new RestEndpoint(http, endpoint);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        connections.Dispose();
        return ValueTask.CompletedTask;
    }
}
