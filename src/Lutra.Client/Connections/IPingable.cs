namespace Lutra.Client.Connections;

/// <summary>A server whose liveness can be checked without changing anything and without a user.</summary>
internal interface IPingable
{
    /// <summary>Whether its latest response had the header <see cref="Protocol.Http.LutraHeaders.Degraded"/>.</summary>
    bool IsDegraded { get; }

    /// <summary>Returns when the server sends any response. Throws <see cref="LutraException"/> if it cannot be reached.</summary>
    ValueTask PingAsync(CancellationToken cancellationToken);
}
