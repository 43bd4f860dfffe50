using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Lutra.Server.Auth;

namespace Lutra.Server.Calls.Auth;

/// <summary>
/// Signed tokens with a user, an auth revision and an expiry. The node's own settings choose the algorithm, never the token's header, so
/// that neither an unsigned token nor one signed with the public key as a shared secret is accepted.
/// </summary>
internal sealed class Jwt(JwtOptions options, TimeProvider time) : IDisposable
{
    private const int TokenLengthMax = 8 * 1024;

    private readonly JwtKey key = new(options);
    private readonly VerifiedTokenCache<TokenClaims> verified = new();

    public bool CanSign => key.CanSign;

    /// <param name="passwordStamp">Lets the token outlast changes of other users and of roles. etcd ignores it.</param>
    public string Sign(string user, ulong authRevision, ulong passwordStamp = 0)
    {
        var head = $$"""{"alg":"{{key.Method}}","typ":"JWT"}""";
        var claims = new MemoryStream();
        using (var writer = new Utf8JsonWriter(claims))
        {
            writer.WriteStartObject();
            writer.WriteNumber("exp", (time.GetUtcNow() + options.Ttl).ToUnixTimeSeconds());
            writer.WriteNumber("revision", authRevision);
            writer.WriteString("stamp", passwordStamp.ToString(CultureInfo.InvariantCulture));
            writer.WriteString("username", user);
            writer.WriteEndObject();
        }

        var signed = $"{Base64Url.EncodeToString(Encoding.ASCII.GetBytes(head))}.{Base64Url.EncodeToString(claims.ToArray())}";
        return $"{signed}.{Base64Url.EncodeToString(key.Sign(Encoding.ASCII.GetBytes(signed)))}";
    }

    /// <returns>Null for an invalid or expired token.</returns>
    public TokenClaims? Read(string token)
    {
        var claims = verified.Find(token);
        if (claims is null)
        {
            claims = Verify(token);
            if (claims is null)
                return null;
            verified.Add(token, claims);
        }

        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        return now >= claims.StartsAtSeconds * 1000 && now < claims.EndsAtSeconds * 1000 ? claims : null;
    }

    public void Dispose() => key.Dispose();

    // Checks everything but the time, which the cache cannot hold.
    private TokenClaims? Verify(string token)
    {
        if (token.Length > TokenLengthMax || token.Split('.') is not [var head, var claims, var signature] || !Ascii.IsValid(token))
            return null;
        if (!Base64Url.IsValid(head) || !Base64Url.IsValid(claims) || !Base64Url.IsValid(signature))
            return null;
        try
        {
            if (!IsOurs(Base64Url.DecodeFromChars(head)))
                return null;
            if (!key.Verify(Encoding.ASCII.GetBytes(token[..token.LastIndexOf('.')]), Base64Url.DecodeFromChars(signature)))
                return null;
            return Claims(Base64Url.DecodeFromChars(claims));
        }

        // InvalidOperationException: a JSON string is not valid Unicode.
        catch (Exception broken) when (broken is JsonException or FormatException or InvalidOperationException)
        {
            return null;
        }
    }

    private bool IsOurs(byte[] head)
    {
        using var document = JsonDocument.Parse(head);
        return document.RootElement is { ValueKind: JsonValueKind.Object } root
            && root.TryGetProperty("alg", out var method) && method.ValueKind == JsonValueKind.String && method.ValueEquals(key.Method)
            && !root.TryGetProperty("crit", out _);
    }

    private static TokenClaims? Claims(byte[] claims)
    {
        using var document = JsonDocument.Parse(claims);
        var root = document.RootElement;
        if (root.ValueKind != JsonValueKind.Object
            || !root.TryGetProperty("username", out var user) || user.ValueKind != JsonValueKind.String || user.GetString() is not { Length: > 0 } name
            || !root.TryGetProperty("revision", out var revision) || revision.ValueKind != JsonValueKind.Number || !revision.TryGetUInt64(out var authRevision)
            || TimeOf(root, "nbf", double.MinValue) is not { } start || TimeOf(root, "exp", double.MaxValue) is not { } end)
            return null;
        var stamp = root.TryGetProperty("stamp", out var text) && ulong.TryParse(text.ToString(), out var number) ? number : 0;
        return new TokenClaims(name, authRevision, stamp, start, end);
    }

    /// <returns>Null if the claim is not a number.</returns>
    private static double? TimeOf(JsonElement claims, string name, double otherwise)
    {
        if (!claims.TryGetProperty(name, out var time))
            return otherwise;
        return time.ValueKind == JsonValueKind.Number && time.TryGetDouble(out var seconds) ? seconds : null;
    }
}

/// <param name="StartsAtSeconds">Unix time.</param>
/// <param name="EndsAtSeconds">Unix time.</param>
internal sealed record TokenClaims(string User, ulong AuthRevision, ulong PasswordStamp, double StartsAtSeconds, double EndsAtSeconds);
