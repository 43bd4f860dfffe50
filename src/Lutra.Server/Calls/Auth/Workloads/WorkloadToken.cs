using Lutra.Keyspace.Model;
using Lutra.Server.Text;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Server.Calls.Auth.Workloads;

/// <summary>The rules for a JWT of an outside issuer.</summary>
internal static class WorkloadToken
{
    private const int LengthMax = 24 * 1024;

    // No shared secrets: a key set is public.
    private static readonly string[] Algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];
    private static readonly JsonWebTokenHandler Handler = new();

    // A token is used as soon as it is issued, by a clock that may be ahead of ours.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    /// <summary>Verifies nothing. Null if the text is no JWT with an issuer.</summary>
    public static JsonWebToken? Parse(string text)
    {
        try
        {
            return text.Length <= LengthMax && text.AsSpan().Count('.') == 2 && new JsonWebToken(text) is { Issuer.Length: > 0 } token
                ? token
                : null;
        }
        catch (Exception malformed) when (malformed is ArgumentException or FormatException)
        {
            return null;
        }
    }

    public static Task<TokenValidationResult> ValidateAsync(JsonWebToken token, IssuerSettings issuer, IList<SecurityKey> keys) =>
        Handler.ValidateTokenAsync(token, new TokenValidationParameters
        {
            ValidIssuer = issuer.Url,
            ValidAudience = issuer.Audience,
            IgnoreTrailingSlashWhenValidatingAudience = false,
            ValidAlgorithms = Algorithms,
            IssuerSigningKeys = keys,
            TryAllIssuerSigningKeys = token.Kid.Length == 0,
            LifetimeValidator = (_, expires, _, _) => expires is not null,
        });

    /// <summary>Why the token is not valid now, whoever has signed it; null if it may be.</summary>
    public static string? FaultOf(JsonWebToken token, DateTime now) => token switch
    {
        _ when token.ValidTo == DateTime.MinValue => "it has no expiry",
        _ when token.ValidTo <= now => $"it expired at {Figures.Time(token.ValidTo)}",
        _ when token.ValidFrom > now + ClockSkew => $"it is not valid before {Figures.Time(token.ValidFrom)}",
        _ when !Algorithms.Contains(token.Alg) => "it is not signed with RSA or ECDSA",
        _ when token.TryGetHeaderValue<object>("crit", out _) => "it has critical extensions",
        _ => null,
    };
}
