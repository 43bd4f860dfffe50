namespace Lutra.Server.Rest;

/// <summary>All routes that share a path template.</summary>
internal sealed class RestPath
{
    // The template's segments after the first one.
    private readonly string[] subsegments;

    public RestPath(string template, IReadOnlyList<RestRoute> routes)
    {
        Routes = routes;
        Template = template;
        var segments = template.Split('/')[1..];
        FirstSegment = segments[0];
        subsegments = segments[1..];
        Methods = [.. routes.SelectMany(route => route.AllowsHead ? new[] { route.Method, "HEAD" } : [route.Method])];
    }

    public string Template { get; }

    public IReadOnlyList<RestRoute> Routes { get; }

    public string FirstSegment { get; }

    public IReadOnlyList<string> Methods { get; }

    /// <returns>Null where the path does not have this method.</returns>
    public RestRoute? Find(string method)
    {
        foreach (var route in Routes)
        {
            if (route.Method == method || (method == "HEAD" && route.AllowsHead))
                return route;
        }

        return null;
    }

    /// <param name="subpath">The path after its first segment, still percent-encoded; null if there is no slash after that segment.</param>
    /// <param name="values">The values in the path for the template's parameters.</param>
    public bool TryMatch(ReadOnlyMemory<char>? subpath, out PathValues values)
    {
        values = default;
        foreach (var expected in subsegments)
        {
            if (subpath is not { } rest)
                return false;
            if (expected.StartsWith("{**", StringComparison.Ordinal))
            {
                values = values.With(rest);
                return true;
            }

            var slash = rest.Span.IndexOf('/');
            var segment = slash < 0 ? rest : rest[..slash];
            if (expected[0] == '{')
                values = values.With(segment);
            else if (!segment.Span.SequenceEqual(expected))
                return false;
            subpath = slash < 0 ? (ReadOnlyMemory<char>?)null : rest[(slash + 1)..];
        }

        return subpath is null;
    }
}

/// <summary>The parameters of a path in their order, still percent-encoded. No template has more than two.</summary>
internal readonly record struct PathValues(ReadOnlyMemory<char>? First, ReadOnlyMemory<char>? Second)
{
    public PathValues With(ReadOnlyMemory<char> value) => First is null ? new(value, null) : new(First, value);
}
