namespace Lutra.Server.Calls;

/// <summary>
/// The request's target as it came over the wire, split but not decoded. Nothing may be read from Kestrel's own path: it cannot tell
/// <c>%2F</c> from <c>%252F</c> and collapses <c>a/../b</c>.
/// </summary>
/// <param name="FirstSegment">The first segment below the mount: <c>key</c> in <c>/key/a/b</c>.</param>
/// <param name="Subpath">The path after it, without the slash between them: <c>a/b</c>. Null if there is no slash.</param>
/// <param name="Query">The part after the question mark; empty if there is none.</param>
internal readonly record struct RequestTarget(ReadOnlyMemory<char> FirstSegment, ReadOnlyMemory<char>? Subpath, ReadOnlyMemory<char> Query)
{
    /// <summary>
    /// Splits a target below <paramref name="mount"/>, a path without a trailing slash. False where the target is not below it.
    /// </summary>
    public static bool TryParse(string rawTarget, string mount, out RequestTarget target)
    {
        target = default;
        var text = rawTarget.AsMemory();

        // Proxies send the absolute form: http://host/path.
        if (!text.Span.StartsWith("/"))
        {
            var scheme = text.Span.IndexOf("://", StringComparison.Ordinal);
            if (scheme < 0)
                return false;
            var path = text.Span[(scheme + 3)..].IndexOf('/');
            if (path < 0)
                return false;
            text = text[(scheme + 3 + path)..];
        }

        var query = ReadOnlyMemory<char>.Empty;
        if (text.Span.IndexOf('?') is >= 0 and var mark)
        {
            query = text[(mark + 1)..];
            text = text[..mark];
        }

        if (!text.Span.StartsWith(mount, StringComparison.Ordinal) || text.Length <= mount.Length || text.Span[mount.Length] != '/')
            return false;
        text = text[(mount.Length + 1)..];
        var slash = text.Span.IndexOf('/');
        target = slash < 0
            ? new RequestTarget(text, null, query)
            : new RequestTarget(text[..slash], text[(slash + 1)..], query);
        return true;
    }
}
