namespace Lutra.Server.Rest;

/// <summary>The request headers that only some routes act on.</summary>
[Flags]
internal enum RouteHeaders
{
    None = 0,

    IdempotencyKey = 1,

    /// <summary><c>If-Match</c> and <c>If-None-Match</c>.</summary>
    Preconditions = 2,
}
