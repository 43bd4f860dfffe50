using Lutra.Node.Api.Host;

namespace Lutra.Server.Auth;

/// <summary>How callers authenticate.</summary>
public sealed record AuthOptions
{
    /// <summary>Signed tokens. Null: simple tokens, which the nodes keep in memory.</summary>
    public JwtOptions? Jwt { get; init; }

    /// <summary>Whether a client certificate without a token authenticates the user in its common name.</summary>
    public bool CertificatesNameUsers { get; init; }

    /// <summary>The clock for the expiry of tokens.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Completes once the host has enabled authentication. Until then, clients are refused while it is disabled.</summary>
    internal Task? Bootstrap { get; init; }

    /// <summary>A reason of the host to refuse clients while authentication is disabled, or null.</summary>
    internal UsersDemand? Demand { get; init; }
}
