using System.Buffers.Binary;

namespace Lutra.Keyspace.Layout;

/// <summary>
/// The keys of the tables: one byte for the space, then the key within it. <see cref="Small"/> sorts before all others, so that a scan
/// reads the state record before the entries that are judged by it.
/// </summary>
internal static class TableKeys
{
    /// <summary>Single records such as the state and the configuration. Version: log index.</summary>
    public const byte Small = 0x01;

    /// <summary>Sessions, which 0.1.0 could store. Merges drop them.</summary>
    public const byte RetiredSessions = 0x02;

    /// <summary>Idempotency keys. Version: log index.</summary>
    public const byte Idempotency = 0x03;

    /// <summary>Leases. Version: log index.</summary>
    public const byte Leases = 0x04;

    /// <summary>The keys that are attached to each lease. Version: log index.</summary>
    public const byte LeaseKeys = 0x05;

    /// <summary>Users by name in UTF-8. Version: log index.</summary>
    public const byte Users = 0x06;

    /// <summary>Roles by name in UTF-8. Version: log index.</summary>
    public const byte Roles = 0x07;

    /// <summary>Issuers with their bindings, by name. Version: log index.</summary>
    public const byte Issuers = 0x08;

    /// <summary>Quotas by their prefix. Version: log index.</summary>
    public const byte Quotas = 0x09;

    /// <summary>The clients' keys. Version: revision.</summary>
    public const byte User = 0x10;

    /// <summary>An index from (revision, sub-revision) to the key. Version: revision.</summary>
    public const byte Revisions = 0x20;

    /// <summary>The single key <see cref="Stamp"/>. Version: revision.</summary>
    public const byte Stamps = 0x30;

    public static ReadOnlySpan<byte> State => [Small, 1];

    public static ReadOnlySpan<byte> Configuration => [Small, 2];

    /// <summary>Whether authentication is enabled, and the auth revision; missing until the first change.</summary>
    public static ReadOnlySpan<byte> Auth => [Small, 3];

    /// <summary>The raised alarms; missing until the first one.</summary>
    public static ReadOnlySpan<byte> Alarms => [Small, 4];

    /// <summary>The state of following another store; missing unless the cluster has begun to.</summary>
    public static ReadOnlySpan<byte> Following => [Small, 5];

    /// <summary>Its versions are the <see cref="RevisionStamp"/>s.</summary>
    public static ReadOnlySpan<byte> Stamp => [Stamps];

    /// <summary>
    /// u8 space, u64 lease; in <see cref="LeaseKeys"/> the attached key follows. Big-endian, so that the order of bytes is the order of
    /// numbers.
    /// </summary>
    public const int LeaseBytes = 1 + sizeof(long);

    /// <summary>u8 space, u64 revision, u32 sub-revision.</summary>
    public const int RevisionBytes = 1 + sizeof(ulong) + sizeof(uint);

    public static void WriteRevision(Span<byte> target, long revision, uint sub)
    {
        target[0] = Revisions;
        BinaryPrimitives.WriteUInt64BigEndian(target[1..], (ulong)revision);
        BinaryPrimitives.WriteUInt32BigEndian(target[(1 + sizeof(ulong))..], sub);
    }

    public static void WriteLease(Span<byte> target, long lease)
    {
        target[0] = Leases;
        BinaryPrimitives.WriteInt64BigEndian(target[1..], lease);
    }

    public static void WriteLeaseKeys(Span<byte> target, long lease)
    {
        target[0] = LeaseKeys;
        BinaryPrimitives.WriteInt64BigEndian(target[1..], lease);
    }

    public static long ReadLease(ReadOnlySpan<byte> tableKey) => BinaryPrimitives.ReadInt64BigEndian(tableKey[1..]);

    public static uint ReadSub(ReadOnlySpan<byte> tableKey) => BinaryPrimitives.ReadUInt32BigEndian(tableKey[(1 + sizeof(ulong))..]);

    public static long ReadRevision(ReadOnlySpan<byte> tableKey) => BinaryPrimitives.ReadInt64BigEndian(tableKey[1..]);
}
