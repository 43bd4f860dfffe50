using Lutra.Client.Connections;
using Lutra.Client.Retry;
using Lutra.Tls;

namespace Lutra.Client;

/// <summary>The protocol between client and servers.</summary>
public enum LutraTransport
{
    /// <summary>etcd's v3 API over HTTP/2, to Lutra and etcd. One connection per server carries all calls and watches, up to its stream limit.</summary>
    Grpc,

    /// <summary>
    /// REST over HTTP/1.1, to Lutra only. Works behind proxies without HTTP/2 and with servers below a path of another application.
    /// </summary>
    Rest,
}

/// <summary>The servers, credentials and timeouts of a <see cref="LutraClient"/>.</summary>
public sealed record LutraClientOptions
{
    /// <summary>The servers, tried in this order. Later calls start with the server that answered last.</summary>
    public required IReadOnlyList<Uri> Endpoints { get; init; }

    /// <summary>
    /// The application's prefix, such as <c>shop/</c>. Locks, elections, jobs, caches and the key ring are kept below it, whereas the
    /// keys of calls stay as they are. The services of a host need a choice, which may be the empty prefix. Default: none is chosen.
    /// </summary>
    public string? Prefix { get; init; }

    /// <summary>The protocol. Default: <see cref="LutraTransport.Grpc"/>, which also works with etcd.</summary>
    public LutraTransport Transport { get; init; } = LutraTransport.Grpc;

    /// <summary>TLS settings, which need https:// endpoints. Default: the system's trusted roots and no client certificate.</summary>
    public ClientTlsOptions? Tls { get; init; }

    /// <summary>User name and password, or a token file, if authentication is enabled. Default: none.</summary>
    public ClientCredentials? Credentials { get; init; }

    /// <summary>
    /// The limit for a call with all its retries. It does not interrupt a response that keeps arriving. Default: 10 seconds, longer than an
    /// election.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a server may be silent during a call that can be retried, so that a hanging one does not use up <see cref="Timeout"/>.
    /// Default: 4 seconds. Lease renewals get a quarter of it.
    /// </summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>
    /// Adds a random idempotency key to every write without one, so that it can be retried when an answer is lost. The store keeps each key
    /// for 24 hours. Default: false.
    /// </summary>
    public bool AddIdempotencyKeys { get; init; }

    /// <summary>
    /// How long calls keep trying while every server refuses the connection and none has answered this client yet. Zero reports a wrong
    /// address at once. Default: as long as <see cref="Timeout"/>, for programs that start together with their servers.
    /// </summary>
    public TimeSpan? ConnectTimeout { get; init; }

    /// <summary>When a failed attempt is repeated, and after which pause.</summary>
    public RetryPolicy Retry { get; init; } = new();

    /// <summary>
    /// Called when watches or views keep failing, and when they work again. The client retries meanwhile. By default, the message is
    /// written to standard error.
    /// </summary>
    public Action<LutraFailureReport>? OnFailureReport { get; init; }

    /// <summary>The clock for timeouts and pauses. Tests may replace it.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The source of jitter and idempotency keys. Must be thread-safe.</summary>
    public Random Random { get; init; } = Random.Shared;

    internal TlsOptionNames TlsNames { get; init; } = TlsOptionNames.Library;

    /// <summary>Checks the options, as a new client does.</summary>
    /// <exception cref="LutraException">An option is out of range.</exception>
    public void Validate()
    {
        if (Endpoints.Count == 0)
            throw new LutraException(LutraError.InvalidArgument, "A client needs at least one endpoint.");
        if (Timeout <= TimeSpan.Zero || AttemptTimeout <= TimeSpan.Zero)
            throw new LutraException(LutraError.InvalidArgument, $"The timeouts ({Timeout} and {AttemptTimeout}) must be positive.");
        Retry.Validate();

        // The command line applies its TLS options to those endpoints that have no scheme.
        if (TlsNames == TlsOptionNames.Library)
            RequireTls(nameof(Tls));
    }

    /// <param name="setting">The one that asks for TLS, if <see cref="Tls"/> is set.</param>
    internal void RequireTls(string setting)
    {
        if (Tls is not null && Endpoints.FirstOrDefault(endpoint => endpoint.Scheme != Uri.UriSchemeHttps) is { } plain)
        {
            throw new LutraException(
                LutraError.InvalidArgument,
                $"{setting} is set, but {plain.Authority} would be reached without TLS. "
                + $"Write https://{plain.Authority}, or remove {setting}.");
        }
    }
}
