using System.Buffers;
using Lutra.Node.Api.Host;
using Lutra.Server.Auth;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Logging;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Rest;

/// <summary>Adds the REST API to an existing ASP.NET application.</summary>
public static class LutraEndpoints
{
    private static readonly SearchValues<char> NotInPrefixes = SearchValues.Create("{}%?# ");

    private static readonly UsersDemand Unguarded = new(
        "Every visitor of the application can reach the routes of MapLutra", "add RequireAuthorization() or AllowAnonymous() to MapLutra");

    /// <summary>
    /// Maps the REST API of <paramref name="node"/> under <paramref name="prefix"/> (such as <c>"/store"</c>; <c>""</c> is the root). The
    /// host routes requests first, so a key with dot segments must be sent as <c>/key?key_base64=</c>. Lower limits of the host apply, such
    /// as Kestrel's default request line of 8 KiB. Peers cannot connect through it.
    /// </summary>
    /// <remarks>
    /// The store must have authentication enabled, unless the routes have the host's authorization or <c>AllowAnonymous()</c>. Otherwise
    /// they refuse every caller, and a node that has data stops.
    /// </remarks>
    /// <returns>For conventions, such as authorization.</returns>
    public static IEndpointConventionBuilder MapLutra(
        this IEndpointRouteBuilder endpoints, LutraNode node, string prefix = "", RestFaceOptions? options = null,
        AuthOptions? auth = null)
    {
        if (prefix.Length > 0 && (prefix[0] != '/' || prefix[^1] == '/' || prefix.AsSpan().ContainsAny(NotInPrefixes)))
            throw new ArgumentException($"The prefix '{prefix}' must start with a slash, must not end with one, and must not need escapes.", nameof(prefix));
        var services = endpoints.ServiceProvider;
        var logging = new QueuedLogging(services.GetRequiredService<ILoggerFactory>(), node);
        var logger = new PrintableLogging.Logger(logging.CreateLogger("Lutra.Server"));
        var stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;
        var authenticator = new Authenticator(auth ?? new AuthOptions());
        stopping.Register(authenticator.Dispose);
        var api = new RestApi(node, authenticator, (options ?? new RestFaceOptions()).For(node.Options), logger, stopping);

        var stopped = services.GetService<IHostApplicationLifetime>()?.ApplicationStopped ?? CancellationToken.None;

        // Callbacks run in reverse order, so this one follows the last audit lines.
        stopped.Register(() => logging.Queue.FlushAsync().GetAwaiter().GetResult());
        AccessRecords.Attach(node, logging, stopped);
        var group = endpoints.MapGroup(prefix);
        foreach (var path in RestRoutes.Table.Paths)
        {
            group.Map(path.Template, http => api.HandleAsync(http, Find(http, path)))
                .WithDisplayName($"Lutra {path.Template}").WithMetadata(path);
        }

        // Conventions are known only when the endpoints are built, which routing would put off until the first request.
        ((IEndpointConventionBuilder)group).Finally(endpoint =>
        {
            if (!IsDecidedByHost(endpoint, services))
                authenticator.Require(node, Unguarded);
        });
        services.GetService<IHostApplicationLifetime>()?.ApplicationStarted
            .Register(() => _ = services.GetService<EndpointDataSource>()?.Endpoints);
        return group;
    }

    private static bool IsDecidedByHost(EndpointBuilder endpoint, IServiceProvider services) =>
        endpoint.Metadata.Any(each => each is IAllowAnonymous or IAuthorizeData or AuthorizationPolicy or IAuthorizationRequirementData)
        || endpoint.Metadata.OfType<RestPath>().Any(path => path.Routes.All(route => route.Access == RequiredAccess.None))
        || services.GetService<IAuthorizationPolicyProvider>()?.GetFallbackPolicyAsync().GetAwaiter().GetResult() is not null;

    // The host has collapsed dot segments before it authorized the request, so it takes /key/a/../../health for /health.
    private static RouteMatch Find(HttpContext http, RestPath authorized)
    {
        var match = RestRoutes.Table.Find(http, MountOf(http, authorized.Template));
        return match.Path?.FirstSegment == authorized.FirstSegment ? match : default;
    }

    // Route groups and path bases may add to the path, which only the matched endpoint knows.
    private static string MountOf(HttpContext http, string template)
    {
        var whole = (http.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText ?? template;
        var mount = whole.EndsWith(template, StringComparison.Ordinal) ? whole[..^template.Length] : "";
        return $"{http.Request.PathBase.Value}{mount}";
    }
}
