using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Lutra.Tls;

namespace Lutra.Client.Connections;

/// <summary>Creates the HTTP handlers of all transports and explains their connection errors.</summary>
internal static class HttpConnections
{
    /// <summary>Limits the memory that a server can make the client allocate for one response or message.</summary>
    public const int ResponseBytesMax = 512 * 1024 * 1024;

    private const int RefusedStream = 7;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    // A vanished server is noticed after the sum of both. etcd's servers close connections that ping more often than this.
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PongWithin = TimeSpan.FromSeconds(5);

    /// <param name="tls">TLS settings for https:// endpoints; null: the system's defaults.</param>
    /// <param name="isSingle">At the server's limit of streams, calls wait instead of opening another connection, so watches can block them.</param>
    /// <exception cref="TlsException">A certificate or key file is invalid.</exception>
    public static HttpMessageHandler Handler(ClientTlsOptions? tls, TlsOptionNames names, bool isSingle = false)
    {
        tls ??= new ClientTlsOptions();
        var credentials = tls.Open();
        var connections = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            ConnectCallback = (context, stop) => context.InitialRequestMessage.RequestUri!.Scheme == Uri.UriSchemeHttps
                ? ConnectWithTlsAsync(context, tls.With(credentials.Current), names, stop)
                : ConnectAsync(context, stop),
            PlaintextStreamFilter = (context, _) =>
                new(new NewConnection(context.PlaintextStream, ReasonOfEnd(context.InitialRequestMessage.RequestUri!, credentials, names))),

            // Idempotency keys may hold any characters.
            RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8,
            KeepAlivePingDelay = PingAfter,
            KeepAlivePingTimeout = PongWithin,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            EnableMultipleHttp2Connections = !isSingle,
        };
        return new EarlyEndHandler(connections, url => ReasonOfEnd(url, credentials, names));
    }

    /// <summary>Whether the request certainly was not sent, or was refused unprocessed (RFC 9113, section 8.7).</summary>
    public static bool IsBeforeSending(HttpRequestException failure) => failure.HttpRequestError
        is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError or HttpRequestError.VersionNegotiationError
        || failure.InnerException is HttpProtocolException { ErrorCode: RefusedStream };

    /// <summary>Why the server ended a new connection without an answer, without a full stop; null if it did not.</summary>
    public static string? RejectionIn(Exception? failure)
    {
        while (failure is not (null or ConnectionRejectedException))
            failure = failure.InnerException;
        return failure?.Message;
    }

    /// <summary>Whether a server is there, but the TLS handshake failed or it rejected the client's certificate.</summary>
    public static bool IsTlsRefusal(Exception? failure) => failure is AuthenticationException
        or ConnectionRejectedException { IsAfterHandshake: true } || (failure is not null && IsTlsRefusal(failure.InnerException));

    /// <summary>Whether the store is unavailable, as opposed to refusing this client.</summary>
    public static bool IsOutage(LutraException failure) => failure.IsOutage && !IsTlsRefusal(failure);

    /// <summary>Why the connection failed, without a full stop.</summary>
    public static string ReasonOf(HttpRequestException failure)
    {
        var why = failure.GetBaseException().Message.TrimEnd('.');
        return (failure.InnerException as HttpRequestException ?? failure) switch
        {
            { HttpRequestError: not HttpRequestError.SecureConnectionError } => why,
            { InnerException: UntrustedServerException } => why,

            // An alert of the server, in the words of the TLS library.
            { InnerException: AuthenticationException } when why.Contains("certificate", StringComparison.Ordinal) => why,
            _ => $"the TLS handshake failed; check that the server uses https://, and is not at its connection limit ({why})",
        };
    }

    private static RemoteCertificateValidationCallback WithAdvice(RemoteCertificateValidationCallback validate, TlsOptionNames names) =>
        (sender, certificate, chain, errors) =>
        {
            try
            {
                return validate(sender, certificate, chain, errors);
            }
            catch (AuthenticationException refused)
            {
                var advice = ExpiryOf(certificate as X509Certificate2) is { } expiry
                    ? $"it expired at {expiry:u}; renew the server's certificate"
                    : $"specify the trusted CA with {names.TrustedCa}";
                throw new UntrustedServerException($"{refused.Message.TrimEnd('.')} ({advice})");
            }
        };

    // The same verdict as without a callback, but thrown here so that advice can be added.
    private static bool RequireSystemTrust(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None)
            return true;
        var faults = errors == SslPolicyErrors.RemoteCertificateChainErrors && chain is not null
            ? string.Join(", ", chain.ChainStatus.Select(fault => fault.Status))
            : errors.ToString();
        throw new AuthenticationException($"The server's certificate is not trusted: {faults}");
    }

    private static string ReasonOfEnd(Uri endpoint, Credentials credentials, TlsOptionNames names)
    {
        const string Closed = "it closed the connection after the TLS handshake";
        if (endpoint.Scheme != Uri.UriSchemeHttps)
            return "it closed the connection without a response, as it does at its connection limit; if it uses TLS, write https://";
        if (credentials.Current.Own is not { } own)
            return $"{Closed}, so it requires a client certificate ({names.Certificate} and {names.Key})";
        var reason = $"{Closed}, so it rejected the client certificate";
        if (ExpiryOf(own.TargetCertificate) is { } expiry)
            reason += $", which expired at {expiry:u}";
        if (credentials.ReloadFault is { } fault)
            reason += $". Its changed files cannot be used: {fault.TrimEnd('.')}";
        return reason;
    }

    /// <returns>Null unless the certificate has expired.</returns>
    private static DateTime? ExpiryOf(X509Certificate2? certificate) =>
        certificate?.NotAfter.ToUniversalTime() is { } end && end < DateTime.UtcNow ? end : null;

    // The handler's own TLS options are fixed, so it would never use a renewed certificate.
    private static async ValueTask<Stream> ConnectWithTlsAsync(
        SocketsHttpConnectionContext context, SslClientAuthenticationOptions ssl, TlsOptionNames names, CancellationToken cancellationToken)
    {
        ssl.TargetHost = context.InitialRequestMessage.RequestUri!.IdnHost;
        ssl.ApplicationProtocols = context.InitialRequestMessage.Version.Major == 2 ? [SslApplicationProtocol.Http2] : null;
        ssl.RemoteCertificateValidationCallback = WithAdvice(ssl.RemoteCertificateValidationCallback ?? RequireSystemTrust, names);
        var stream = new SslStream(await ConnectAsync(context, cancellationToken).ConfigureAwait(false));
        try
        {
            await stream.AuthenticateAsClientAsync(ssl, cancellationToken).ConfigureAwait(false);
            return stream;
        }
        catch (Exception failure)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            throw new HttpRequestException(HttpRequestError.SecureConnectionError, "The TLS handshake failed.", failure);
        }
    }

    // A timeout becomes an IOException rather than a cancellation, because it proves that nothing was sent.
    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limited.CancelAfter(ConnectTimeout);
        try
        {
            return new NetworkStream(await HostConnector.ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, static socket => socket.NoDelay = true, limited.Token).ConfigureAwait(false), ownsSocket: true);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"the connection timed out after {ConnectTimeout.TotalSeconds} seconds");
        }
    }

    private sealed class UntrustedServerException(string message) : AuthenticationException(message);
}
