using Lutra.Client;
using Lutra.Tls;

namespace Lutra;

/// <summary>The settings of a client in a host: <see cref="LutraClientOptions"/> with setters, for configuration files.</summary>
public sealed class LutraClientSettings
{
    private static readonly LutraClientOptions Defaults = new() { Endpoints = [] };

    private ClientCredentials? callback;

    /// <summary>The servers, as <c>host:port</c> or URLs. With <see cref="CaFile"/> or <see cref="CertFile"/>, all use TLS.</summary>
    public IList<string> Endpoints { get; set; } = [];

    /// <inheritdoc cref="LutraClientOptions.Prefix"/>
    public string? Prefix { get; set; }

    /// <inheritdoc cref="LutraClientOptions.Transport"/>
    public LutraTransport Transport { get; set; } = Defaults.Transport;

    /// <summary>The user, if authentication is enabled.</summary>
    public string? User { get; set; }

    /// <summary>The password of <see cref="User"/>.</summary>
    public string? Password { get; set; }

    /// <summary>A file with the token of a workload, instead of <see cref="User"/>. It is read again when it is renewed.</summary>
    public string? TokenFile { get; set; }

    /// <summary>The CAs of the servers, as a PEM file. Null: the machine's.</summary>
    public string? CaFile { get; set; }

    /// <summary>The client's certificate, as a PEM file, for servers that require one.</summary>
    public string? CertFile { get; set; }

    /// <summary>The private key of <see cref="CertFile"/>.</summary>
    public string? KeyFile { get; set; }

    /// <inheritdoc cref="LutraClientOptions.Timeout"/>
    public TimeSpan Timeout { get; set; } = Defaults.Timeout;

    /// <inheritdoc cref="LutraClientOptions.AttemptTimeout"/>
    public TimeSpan AttemptTimeout { get; set; } = Defaults.AttemptTimeout;

    /// <inheritdoc cref="LutraClientOptions.ConnectTimeout"/>
    public TimeSpan? ConnectTimeout { get; set; }

    /// <inheritdoc cref="LutraClientOptions.AddIdempotencyKeys"/>
    public bool AddIdempotencyKeys { get; set; }

    /// <summary>Authenticates with the tokens that a callback obtains. See <see cref="ClientCredentials.FromTokenCallback"/>.</summary>
    public void UseTokenCallback(Func<CancellationToken, Task<string>> getToken) =>
        callback = ClientCredentials.FromTokenCallback(getToken);

    /// <summary>The checked options.</summary>
    /// <exception cref="LutraException">A setting is invalid.</exception>
    /// <exception cref="TlsException">A certificate or key file is invalid.</exception>
    public LutraClientOptions ToOptions()
    {
        if (Endpoints.Count == 0)
            throw Invalid($"{nameof(Endpoints)} is empty. Specify the servers, such as db1:2379.");
        if (Password is not null && User is null)
            throw Invalid($"{nameof(Password)} is set, but {nameof(User)} is not.");
        if (User is not null && Password is null)
            throw Invalid($"{nameof(User)} is set, but {nameof(Password)} is not.");
        if (User is not null && TokenFile is { Length: > 0 })
            throw Invalid($"Set either {nameof(User)} or {nameof(TokenFile)}.");
        if (callback is not null && (User is not null || TokenFile is { Length: > 0 }))
            throw Invalid($"{nameof(UseTokenCallback)} cannot be combined with {nameof(User)} or {nameof(TokenFile)}.");
        if (KeyFile is not null && CertFile is null)
            throw Invalid($"{nameof(KeyFile)} is set, but {nameof(CertFile)} is not.");
        var usesTls = !string.IsNullOrEmpty(CaFile) || !string.IsNullOrEmpty(CertFile);
        var options = new LutraClientOptions
        {
            Endpoints = Client.Endpoints.ParseList(string.Join(',', Endpoints), usesTls ? Uri.UriSchemeHttps : Uri.UriSchemeHttp),
            Prefix = Prefix,
            Transport = Transport,
            Credentials = TokenFile is { Length: > 0 } ? ClientCredentials.FromTokenFile(TokenFile)
                : User is null ? callback : new ClientCredentials(User, Password!),
            Tls = usesTls ? new ClientTlsOptions { Files = new TlsFiles(CertFile, KeyFile, CaFile) } : null,
            TlsNames = new(nameof(CaFile), nameof(CertFile), nameof(KeyFile)),
            Timeout = Timeout,
            AttemptTimeout = AttemptTimeout,
            ConnectTimeout = ConnectTimeout,
            AddIdempotencyKeys = AddIdempotencyKeys,
        };
        options.Validate();
        options.RequireTls(CaFile is null ? nameof(CertFile) : nameof(CaFile));
        _ = options.Tls?.Load();
        return options;
    }

    private static LutraException Invalid(string message) => new(LutraError.InvalidArgument, message);
}
