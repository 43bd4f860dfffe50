using System.Globalization;
using System.Text.Json.Nodes;
using Lutra.Server.Auth;
using Microsoft.IdentityModel.JsonWebTokens;

namespace Lutra.Server.Calls.Auth;

/// <summary>Signed tokens with a user, an auth revision and an expiry, in the claims that etcd uses.</summary>
internal sealed class Jwt(JwtOptions options, TimeProvider time) : IDisposable
{
    private readonly JwtKey key = new(options);

    // Tokens whose signature and claims are valid. Their times are checked at each use.
    private readonly VerifiedTokenCache<TokenClaims> verified = new();

    public bool CanSign => key.CanSign;

    /// <param name="passwordStamp">Lets the token outlast changes of other users and of roles. etcd ignores it.</param>
    public string Sign(string user, ulong authRevision, ulong passwordStamp = 0) => key.Sign(new JsonObject
    {
        ["exp"] = (time.GetUtcNow() + options.Ttl).ToUnixTimeSeconds(),
        ["revision"] = authRevision,
        ["stamp"] = passwordStamp.ToString(CultureInfo.InvariantCulture),
        ["username"] = user,
    }.ToJsonString());

    /// <returns>Null for an invalid or expired token.</returns>
    public TokenClaims? Read(string token)
    {
        var claims = verified.Find(token);
        if (claims is null)
        {
            claims = key.Verify(token) is { } signed ? ClaimsOf(signed) : null;
            if (claims is null)
                return null;
            verified.Add(token, claims);
        }

        var now = time.GetUtcNow().ToUnixTimeSeconds();
        return now >= claims.StartsAtSeconds && now < claims.EndsAtSeconds ? claims : null;
    }

    public void Dispose() => key.Dispose();

    private static TokenClaims? ClaimsOf(JsonWebToken token)
    {
        if (Claim("username") is not string { Length: > 0 } user || Number("revision") is not (>= 0 and var revision))
            return null;
        var stamp = ulong.TryParse(Claim("stamp") as string, CultureInfo.InvariantCulture, out var number) ? number : 0;
        return new TokenClaims(user, (ulong)revision, stamp, Number("nbf") ?? long.MinValue, Number("exp") ?? long.MaxValue);

        object? Claim(string name) => token.TryGetPayloadValue<object>(name, out var value) ? value : null;

        long? Number(string name) => Claim(name) switch { int small => small, long large => large, _ => null };
    }
}

/// <param name="StartsAtSeconds">Unix time.</param>
/// <param name="EndsAtSeconds">Unix time.</param>
internal sealed record TokenClaims(string User, ulong AuthRevision, ulong PasswordStamp, long StartsAtSeconds, long EndsAtSeconds);
