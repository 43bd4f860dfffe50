using System.Text.Json.Serialization;
using Lutra.Protocol.Operators;
using Lutra.Recipes.Stores;

namespace Lutra.Client.Rest;

/// <summary>The part of <c>GET /usage</c> that caches need.</summary>
internal static partial class RestUsage
{
    public static ValueTask<KnownQuota?> QuotaOfAsync(RestEndpoint server, string key, CancellationToken cancellationToken) =>
        server.AskAsync(
            $"{OperatorPaths.Usage}?limit=1&prefix={Uri.EscapeDataString(key)}",
            UsageJson.Default.Reply,
            reply => Array.Find(reply.Quotas, quota => key.StartsWith(quota.Prefix, StringComparison.Ordinal)),
            cancellationToken);

    private sealed record Reply(KnownQuota[] Quotas);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(Reply))]
    private sealed partial class UsageJson : JsonSerializerContext;
}
