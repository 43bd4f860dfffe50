using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Layout;

/// <summary>The encoding of a prefix's quota: u8 1, varint bytes.</summary>
internal static class QuotaRecord
{
    public static void Write(ByteWriter target, PrefixQuota quota)
    {
        target.Byte(AuthRecords.There);
        target.Varint((ulong)quota.Bytes);
    }

    /// <summary>Null if the quota was deleted. Throws <see cref="FormatException"/> for invalid bytes.</summary>
    public static PrefixQuota? Read(string prefix, ReadOnlyMemory<byte> bytes)
    {
        if (AuthRecords.IsGone(bytes.Span))
            return null;
        var source = new ByteReader(bytes);
        if (source.Byte() != AuthRecords.There)
            throw new FormatException("unsupported format of a quota record");
        var quota = new PrefixQuota(prefix, source.VarintSigned());
        source.ExpectEnd();
        return PrefixQuota.Check(quota) is { } refusal ? throw new FormatException(refusal.Message) : quota;
    }
}
