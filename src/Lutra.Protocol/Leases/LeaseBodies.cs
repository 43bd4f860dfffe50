using Lutra.Protocol.Json;

namespace Lutra.Protocol.Leases;

internal sealed record GrantBody
{
    /// <summary>In seconds.</summary>
    public required long Ttl { get; init; }

    /// <summary>The requested id; 0 or absent: any free one.</summary>
    public long Id { get; init; }
}

/// <param name="Ttl">In seconds. The server raises a TTL that is too short.</param>
internal sealed record GrantReply(long Lease, long Ttl, long Revision);

internal sealed record RevokeReply(long Revision)
{
    /// <summary>For clients that only check success.</summary>
    public bool Success { get; init; } = true;
}

/// <param name="Ttl">The remaining seconds.</param>
/// <param name="Keys">The attached keys, if requested.</param>
internal sealed record LeaseReply(long Lease, long GrantedTtl, long Ttl, IReadOnlyList<KeyName>? Keys = null);

internal sealed record LeasesReply(IReadOnlyList<long> Leases);

/// <summary>A key as text, or as base64 if it is not UTF-8.</summary>
internal sealed record KeyName
{
    public string? Key { get; init; }

    public byte[]? KeyBase64 { get; init; }

    public static KeyName Of(ReadOnlySpan<byte> key) =>
        BytesJson.IsText(key) ? new KeyName { Key = System.Text.Encoding.UTF8.GetString(key) } : new KeyName { KeyBase64 = key.ToArray() };

    public byte[] ToBytes() => KeyBase64 ?? System.Text.Encoding.UTF8.GetBytes(Key ?? "");
}
