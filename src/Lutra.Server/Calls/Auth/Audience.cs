namespace Lutra.Server.Calls.Auth;

/// <summary>The listeners and callers that a route accepts. It is checked before <see cref="RequiredAccess"/>.</summary>
internal enum Audience
{
    /// <summary>Clients at a client address, with a client certificate if the server requires one.</summary>
    Clients,

    /// <summary>Like <see cref="Clients"/>, and also at the metrics addresses, which often have no TLS.</summary>
    Monitoring,

    /// <summary>Other members at a client address, with a peer certificate if the server uses TLS.</summary>
    Peers,
}
