using System.Collections.Frozen;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Lutra.Server.Rest;

/// <summary>Finds the route of a request. If several templates match, the first one wins.</summary>
internal sealed class RouteTable
{
    private readonly FrozenDictionary<string, RestPath[]>.AlternateLookup<ReadOnlySpan<char>> byFirstSegment;

    public RouteTable(IEnumerable<RestRoute> routes)
    {
        Paths = [.. routes.GroupBy(route => route.Template).Select(same => new RestPath(same.Key, [.. same]))];
        byFirstSegment = Paths.GroupBy(path => path.FirstSegment)
            .ToFrozenDictionary(paths => paths.Key, paths => paths.ToArray(), StringComparer.Ordinal)
            .GetAlternateLookup<ReadOnlySpan<char>>();
    }

    public IReadOnlyList<RestPath> Paths { get; }

    /// <param name="mount">The path under which the routes are mounted, without a trailing slash; empty at the root.</param>
    public RouteMatch Find(HttpContext http, string mount)
    {
        if (RequestTarget.TryParse(http.Features.Get<IHttpRequestFeature>()!.RawTarget, mount, out var target)
            && byFirstSegment.TryGetValue(target.FirstSegment.Span, out var paths))
        {
            foreach (var path in paths)
            {
                if (path.TryMatch(target.Subpath, out var values))
                    return new RouteMatch(target, path, path.Find(http.Request.Method), values);
            }
        }

        return new RouteMatch(target, null, null, default);
    }
}

/// <summary>Where a request leads.</summary>
/// <param name="Path">Null if there is no such path.</param>
/// <param name="Route">Null if there is no such path, or it does not have the request's method.</param>
internal readonly record struct RouteMatch(RequestTarget Target, RestPath? Path, RestRoute? Route, PathValues Values)
{
    /// <summary>Who gets the response, even if that only lists the path's methods.</summary>
    public Audience Audience => (Route ?? Path?.Routes[0])?.Audience ?? Audience.Clients;
}
