using System.Text.Json.Serialization;
using Lutra.Protocol.Operators;
using Lutra.Recipes.Stores;

namespace Lutra.Client.Rest;

/// <summary>The part of <c>GET /usage</c> that caches need.</summary>
internal static partial class RestUsage
{
    public static ValueTask<PrefixSpace> MeasureAsync(RestEndpoint server, string prefix, CancellationToken cancellationToken)
    {
        var target = $"{OperatorPaths.Usage}?limit=1&prefix={Uri.EscapeDataString(prefix)}";
        return server.AskAsync(target, UsageJson.Default.Reply, SpaceOf, cancellationToken);

        PrefixSpace SpaceOf(Reply reply)
        {
            var quota = Array.Find(reply.Quotas, each => prefix.StartsWith(each.Prefix, StringComparison.Ordinal));
            return new(reply.Total.LiveBytes, quota?.Prefix, quota?.Bytes ?? 0);
        }
    }

    private sealed record Reply(Total Total, Quota[] Quotas);

    private sealed record Total(long LiveBytes);

    private sealed record Quota(string Prefix, long Bytes);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(Reply))]
    private sealed partial class UsageJson : JsonSerializerContext;
}
