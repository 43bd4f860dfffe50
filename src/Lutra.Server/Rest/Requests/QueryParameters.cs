using System.Buffers.Text;
using System.Text;
using Lutra.Server.Calls.Errors;

namespace Lutra.Server.Rest.Requests;

/// <summary>
/// The query parameters of a request. Unknown and repeated ones are refused, so that a misspelt option is not silently ignored.
/// </summary>
internal sealed class QueryParameters
{
    private static readonly QueryParameters None = new();
    private readonly List<KeyValuePair<string, ReadOnlyMemory<char>>> values = [];

    /// <param name="known">The accepted names.</param>
    /// <param name="repeatable">A name that may be repeated, or null.</param>
    /// <param name="ignoresUnknown">For health checks, to which load balancers add parameters of their own.</param>
    public static QueryParameters Parse(ReadOnlyMemory<char> query, ReadOnlySpan<string> known, string? repeatable = null, bool ignoresUnknown = false)
    {
        if (query.IsEmpty)
            return None;
        var parsed = new QueryParameters();
        foreach (var range in query.Span.Split('&'))
        {
            var pair = query[range];
            if (pair.IsEmpty)
                continue;
            var equals = pair.Span.IndexOf('=');
            var name = DecodeText(equals < 0 ? pair : pair[..equals], "A name");
            if (!known.Contains(name))
            {
                if (ignoresUnknown)
                    continue;
                throw new RefusedException(Unknown(name, known));
            }

            if (parsed.Has(name) && name != repeatable)
                throw new RefusedException(Problem.Malformed($"The query parameter '{name}' is given twice."));
            parsed.values.Add(new(name, equals < 0 ? default : pair[(equals + 1)..]));
        }

        return parsed;
    }

    public bool Has(string name) => Find(name) is not null;

    /// <summary>Returns percent-decoded text or decoded base64url, whichever parameter is there; null if neither is.</summary>
    public byte[]? Bytes(string name, string base64Name)
    {
        var text = Find(name);
        var base64 = Find(base64Name);
        if (text is not null && base64 is not null)
            throw new RefusedException(Problem.Malformed($"Give '{name}' or '{base64Name}', not both."));
        if (text is { } plain)
            return Decode(plain, $"The query parameter '{name}'");
        if (base64 is not { } encoded)
            return null;

        var ascii = Decode(encoded, $"The query parameter '{base64Name}'");
        if (!Base64Url.IsValid(ascii))
            throw new RefusedException(Problem.Malformed($"The query parameter '{base64Name}' is not base64url (A-Z a-z 0-9 - _)."));
        return Base64Url.DecodeFromUtf8(ascii);
    }

    public string? Text(string name) => Find(name) is { } value ? DecodeText(value, $"The query parameter '{name}'") : null;

    /// <summary>Returns all values of a repeatable parameter.</summary>
    public IEnumerable<string> Texts(string name)
    {
        foreach (var (key, value) in values)
        {
            if (key == name)
                yield return DecodeText(value, $"The query parameter '{name}'");
        }
    }

    /// <summary>Parses a whole number from 0 up; returns <paramref name="absent"/> without the parameter.</summary>
    public long Number(string name, long absent = 0)
    {
        if (Text(name) is not { } text)
            return absent;
        return WholeNumber.TryParse(text, out var number)
            ? number
            : throw new RefusedException(Problem.Malformed($"The query parameter '{name}' must be a non-negative integer, not {Quoted.Of(text)}."));
    }

    public bool Flag(string name) => ParseFlag(Text(name), "query parameter", name);

    /// <summary>Accepts a name without a value, and booleans as common languages print them.</summary>
    public static bool ParseFlag(string? text, string kind, string name) => text switch
    {
        null or "false" or "False" or "0" => false,
        "" or "true" or "True" or "1" => true,
        _ => throw new RefusedException(Problem.Malformed($"The {kind} '{name}' must be true or false, not {Quoted.Of(text)}.")),
    };

    /// <summary>Parses <c>?consistency=</c>: linearizable (the default) or local.</summary>
    public ReadOptions Consistency() => Text("consistency") switch
    {
        null or "linearizable" => new ReadOptions(Lutra.Consistency.Linearizable),
        "local" => new ReadOptions(Lutra.Consistency.Local),
        var other => throw new RefusedException(
            Problem.Malformed($"The query parameter 'consistency' must be linearizable or local, not {Quoted.Of(other)}.")),
    };

    private static Problem Unknown(string name, ReadOnlySpan<string> known)
    {
        var takes = known.IsEmpty ? "This route accepts none." : $"This route accepts: {string.Join(", ", known!)}.";
        return Problem.Malformed($"Unknown query parameter {Quoted.Of(name)}. {takes}");
    }

    private static string DecodeText(ReadOnlyMemory<char> encoded, string what)
    {
        var bytes = Decode(encoded, what);
        return System.Text.Unicode.Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : throw new RefusedException(Problem.Malformed($"{what} is not UTF-8."));
    }

    private static byte[] Decode(ReadOnlyMemory<char> encoded, string what) =>
        PercentEncoding.TryDecode(encoded.Span, plusIsBlank: true, out var bytes)
            ? bytes
            : throw new RefusedException(Problem.Malformed($"{what} is not percent-encoded: a percent sign needs two hexadecimal digits, and non-ASCII characters must be escaped."));

    private ReadOnlyMemory<char>? Find(string name)
    {
        foreach (var (key, value) in values)
        {
            if (key == name)
                return value;
        }

        return null;
    }
}
