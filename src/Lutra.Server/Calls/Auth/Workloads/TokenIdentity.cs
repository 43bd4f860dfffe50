using System.Globalization;
using System.Text.Json;
using Lutra.Keyspace.Model;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Server.Calls.Auth.Workloads;

/// <summary>Reads the subject and the groups of a verified token from the claims that its issuer's settings name.</summary>
internal static class TokenIdentity
{
    /// <param name="fault">The reason, if the result is null.</param>
    public static Caller? CallerOf(JsonWebToken token, Issuer issuer, out string fault)
    {
        var claim = issuer.Settings.SubjectClaim;

        // Many issuers let their users enter any address.
        if (claim is "email" or "/email" && ValuesOf(token, "email_verified") is not ["true"])
        {
            fault = "its subject is an email address, but its claim email_verified is not true";
            return null;
        }

        fault = $"its subject is missing or too long, or the claim {claim ?? "sub"} is not a string";
        try
        {
            using var payload = JsonDocument.Parse(Base64UrlEncoder.DecodeBytes(token.EncodedPayload));
            var subject = claim is null ? token.Subject : TextOf(Find(payload.RootElement, claim));
            return Caller.External(issuer.Name, subject ?? "", GroupsOf(token, payload.RootElement, issuer.Settings.GroupsClaim));
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            fault = "its claims are not valid JSON";
            return null;
        }
    }

    private static IEnumerable<string> GroupsOf(JsonWebToken token, JsonElement payload, string? claim)
    {
        // Releases without pointers accepted a name that begins with a slash, so a claim of exactly that name comes first.
        if (claim is not ['/', ..] || payload.TryGetProperty(claim, out _))
            return ValuesOf(token, claim ?? "groups");
        var found = Find(payload, claim);
        JsonElement[] groups = found.ValueKind == JsonValueKind.Array ? [.. found.EnumerateArray()] : [found];
        return groups.Select(TextOf).OfType<string>();
    }

    // Only a leading slash makes a JSON pointer (RFC 6901), because names of claims are often URLs.
    private static JsonElement Find(JsonElement payload, string claim) =>
        claim is ['/', .. var path] ? path.Split('/').Select(Unescape).Aggregate(payload, ChildOf) : ChildOf(payload, claim);

    private static string Unescape(string name) =>
        name.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);

    private static JsonElement ChildOf(JsonElement parent, string name) => parent.ValueKind switch
    {
        JsonValueKind.Object when parent.TryGetProperty(name, out var child) => child,
        JsonValueKind.Array when int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var index) =>
            parent.EnumerateArray().ElementAtOrDefault(index),
        _ => default,
    };

    private static string? TextOf(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    private static string[] ValuesOf(JsonWebToken token, string name) =>
        [.. token.Claims.Where(claim => claim.Type == name).Select(claim => claim.Value)];
}
