using Lutra.Server.Calls.Auth;

namespace Lutra.Server.Rest;

/// <summary>
/// One method of one path, who may call it, and its handler. The folders beside this file declare the routes, each for its topic.
/// </summary>
/// <param name="Template">As ASP.NET writes it: <c>{name}</c> is one segment, <c>{**name}</c> the rest of the path, slashes
/// included.</param>
internal sealed record RestRoute(string Method, string Template, RequiredAccess Access, Func<RestCall, Task> Handle)
{
    public string Name { get; } = $"{Method} {Template.Replace("**", "", StringComparison.Ordinal)}";

    /// <summary>The listeners and callers that it accepts.</summary>
    public Audience Audience { get; init; } = Audience.Clients;

    /// <summary>Whether clients decide how long it takes, as for a watch or a lock. It then never counts as slow.</summary>
    public bool IsLongRunning { get; init; }

    /// <summary>The headers that the handler acts on. <see cref="RestCall"/> hides the others, and refuses a write's condition.</summary>
    public RouteHeaders Honors { get; init; }

    /// <summary>The header is an error. Otherwise it has no effect on a route that does not honor it.</summary>
    public bool RefusesIdempotencyKey { get; init; }

    /// <summary>Whether HEAD is answered like GET, but without the body.</summary>
    public bool AllowsHead { get; init; }

    /// <summary>
    /// Whether the answer only describes this node: then a restarted node gives it before it has caught up with its cluster.
    /// </summary>
    public bool IsNodeStatus { get; init; }

    public static RestRoute Get(string template, RequiredAccess access, Func<RestCall, Task> handle) => new("GET", template, access, handle) { AllowsHead = true };

    /// <summary>A GET whose answer has no end, so that HEAD makes no sense.</summary>
    public static RestRoute Stream(string template, RequiredAccess access, Func<RestCall, Task> handle) => new("GET", template, access, handle) { IsLongRunning = true };

    public static RestRoute Put(string template, RequiredAccess access, Func<RestCall, Task> handle) => new("PUT", template, access, handle);

    public static RestRoute Post(string template, RequiredAccess access, Func<RestCall, Task> handle) => new("POST", template, access, handle);

    public static RestRoute Delete(string template, RequiredAccess access, Func<RestCall, Task> handle) => new("DELETE", template, access, handle);
}
