using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Lutra.Keyspace.Reads;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest;

namespace Lutra.Server.Doctor;

/// <summary><c>GET /usage</c>: the space of the folders and keys below a prefix, for <c>lutra du</c> and the console.</summary>
internal static class UsageRoute
{
    public const int EntriesDefault = 30;
    public const int EntriesMax = 1000;

    public static async Task SendAsync(RestCall call)
    {
        var query = call.ParseQuery(["prefix", "prefix_base64", "limit"]);
        var (prefix, limit) = (query.Bytes("prefix", "prefix_base64") ?? [], query.Number("limit", EntriesDefault));
        if (limit is < 1 or > EntriesMax)
            throw new RefusedException(Problem.Malformed($"'limit' must be from 1 to {EntriesMax}, not {limit}."));
        RestCall.CheckKeySize(prefix.Length);
        call.Count(KeyRange.Prefix(prefix));
        var (node, local) = (call.Node, call.Api.Node);
        var found = await node.UsageAsync(prefix, (int)limit, call.Aborted);
        var quotas = local.Host.QuotaUses
            .Where(use => Overlap(use.Quota.Range.From.Span, prefix) && local.Auth.CheckRead(node.Caller, use.Quota.Range) is null)
            .OrderByDescending(use => (double)use.UsedBytes / use.Quota.Bytes)
            .Select(use => new UsageQuota(use.Quota.Prefix, use.Quota.Bytes, use.UsedBytes));
        var reply = new UsageReply(
            UsageEntry.Of(found.Total), [.. found.Entries.Select(UsageEntry.Of)], [.. found.Largest.Select(UsageEntry.Of)],
            [.. quotas], found.Rest is { } rest ? UsageEntry.Of(rest) : null,
            Restricted: local.Auth.CheckRead(node.Caller, KeyRange.Prefix(prefix)) is not null);
        call.Reply(reply, DoctorJson.Format.UsageReply);
    }

    private static bool Overlap(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> other) =>
        prefix.StartsWith(other) || other.StartsWith(prefix);
}

/// <param name="Entries">The largest folders and keys directly below the prefix, the largest first.</param>
/// <param name="Largest">The folders and keys at any depth that explain the size.</param>
/// <param name="Quotas">Those within or around the prefix, the fullest first.</param>
/// <param name="Rest">The sum of the entries that are not listed; null if there are none.</param>
/// <param name="Restricted">The caller may read only a part of the prefix, and all figures are of that part.</param>
internal sealed record UsageReply(
    UsageEntry Total, UsageEntry[] Entries, UsageEntry[] Largest, UsageQuota[] Quotas, UsageEntry? Rest = null, bool Restricted = false)
{
    /// <exception cref="JsonException">The JSON is not such a response.</exception>
    public static UsageReply Read(JsonElement json) =>
        json.Deserialize(DoctorJson.Format.UsageReply) is { } reply
        && reply.Entries.Concat<object>(reply.Largest).Concat(reply.Quotas).All(entry => entry is not null)
            ? reply
            : throw DoctorJson.Malformed();
}

/// <param name="UsedBytes">The live bytes that count against the quota.</param>
internal sealed record UsageQuota(string Prefix, long Bytes, long UsedBytes);

/// <summary>The figures of a <see cref="KeyUsage"/>. A sum has no name, and a name that is not UTF-8 is in base64.</summary>
internal sealed record UsageEntry(
    long Keys, long LiveBytes, long HistoryBytes, bool Estimated, string? Name = null, byte[]? NameBase64 = null, bool? Folder = null)
{
    public static UsageEntry Of(KeyUsage usage) =>
        new((long)Math.Round(usage.Keys), (long)Math.Round(usage.LiveBytes), (long)Math.Round(usage.HistoryBytes), usage.IsEstimate);

    public static UsageEntry Of(NamedUsage entry) => Utf8.IsValid(entry.Name.Span)
        ? Of(entry.Usage) with { Name = Encoding.UTF8.GetString(entry.Name.Span), Folder = entry.IsFolder }
        : Of(entry.Usage) with { NameBase64 = entry.Name.ToArray(), Folder = entry.IsFolder };

    public byte[] NameBytes() => NameBase64 ?? Encoding.UTF8.GetBytes(Name ?? "");
}
