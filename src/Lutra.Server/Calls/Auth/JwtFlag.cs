using Lutra.Server.Auth;
using Lutra.Server.Options;

namespace Lutra.Server.Calls.Auth;

/// <summary>The value of <c>--auth-token</c>.</summary>
internal static class JwtFlag
{
    private const string Shape = "simple, or jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m";

    /// <summary>
    /// Parses an option such as <c>simple</c> or <c>jwt,pub-key=…,priv-key=…,sign-method=…,ttl=…</c>. Returns null for simple tokens.
    /// Throws <see cref="FormatException"/> with the reason, and the exceptions of <paramref name="readFile"/>.
    /// </summary>
    public static JwtOptions? Parse(string option, Func<string, byte[]> readFile)
    {
        var parts = option.Split(',', StringSplitOptions.TrimEntries);
        if (parts[0] is "simple" or "")
            return parts.Length == 1 ? null : throw new FormatException($"simple tokens take no options, but got \"{option}\"");
        if (parts[0] != "jwt")
            throw new FormatException($"\"{parts[0]}\" is not a token type; use {Shape}");
        var given = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var part in parts[1..])
        {
            var equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0 || !given.TryAdd(part[..equals], part[(equals + 1)..]))
                throw new FormatException($"\"{part}\" is not a token option or is repeated; use {Shape}");
        }

        var ttl = TimeSpan.FromMinutes(5);
        if (given.Remove("ttl", out var spelled) && (!GoDuration.TryParse(spelled, out ttl) || ttl <= TimeSpan.Zero))
            throw new FormatException($"the ttl of tokens is \"{spelled}\", but must be a duration such as 5m or 1h30m");
        if (!given.Remove("sign-method", out var method))
            throw new FormatException("signed tokens need a sign-method, such as RS256");
        ReadOnlyMemory<byte>? publicKey = given.Remove("pub-key", out var publicFile) ? readFile(publicFile) : (ReadOnlyMemory<byte>?)null;
        ReadOnlyMemory<byte>? privateKey = given.Remove("priv-key", out var privateFile) ? readFile(privateFile) : (ReadOnlyMemory<byte>?)null;
        if (given.Count > 0)
            throw new FormatException($"\"{given.First().Key}\" is not a token option; use {Shape}");
        var options = new JwtOptions(method, publicKey, privateKey, ttl);
        using (new JwtKey(options))
            return options;
    }
}
