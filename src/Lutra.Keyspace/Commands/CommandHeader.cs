using System.Buffers.Binary;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Commands;

/// <summary>The numbers are stored in the log; 0 is never valid.</summary>
internal enum CommandKind : byte
{
    Write = 1,
    Compact = 2,
    SetFeatureLevel = 3,
    RetiredOpenSession = 4,
    RetiredCloseSession = 5,
    GrantLease = 6,
    RevokeLease = 7,
    CheckpointLeases = 8,
    Auth = 9,
    Alarm = 10,
    GrantBoundLease = 11,
    Follow = 12,
    SetFeatureLevelWithDefaultLimits = 13,
    CompactEarly = 14,
    Revert = 15,
    CompactForSize = 16,
    RevertProgress = 17,
}

[Flags]
internal enum EnvelopeParts : byte
{
    None = 0,
    RetiredSession = 1,
    IdempotencyKey = 2,

    /// <summary>The caller is the node itself.</summary>
    Inside = 4,

    /// <summary>The caller is a user.</summary>
    User = 8,

    /// <summary>The caller is an external identity.</summary>
    External = 16,

    Callers = Inside | User | External,
    All = 31,
}

/// <summary>
/// The first bytes of a command, at fixed offsets, so that the leader can stamp the time and a waiting request can be found without
/// decoding the rest: u8 format (1), u8 kind, u16 required feature level, u64 time, u64 origin and u64 number of the proposal, u8 flags of
/// the parts that follow; little-endian. Later formats keep the first 28 bytes.
/// </summary>
internal readonly record struct CommandHeader(
    CommandKind Kind, ushort FeatureLevel, long TimeMillis, ProposalId Proposal, EnvelopeParts Parts)
{
    public const int SizeBytes = 29;

    private const byte Format = 1;
    private const int KindOffset = 1;
    private const int FeatureLevelOffset = 2;
    private const int TimeOffset = 4;
    private const int ProposalOffset = 12;

    public void Write(ByteWriter target)
    {
        target.Byte(Format);
        target.Byte((byte)Kind);
        target.UInt16(FeatureLevel);
        target.UInt64((ulong)TimeMillis);
        target.UInt64(Proposal.Origin);
        target.UInt64(Proposal.Number);
        target.Byte((byte)Parts);
    }

    /// <summary>Checks the feature level first, because a later build may have changed everything else.</summary>
    public static CommandHeader Read(ref ByteReader source)
    {
        var format = source.Byte();
        var kind = source.Byte();
        var level = source.UInt16();
        if (level > KeyspaceLimits.FeatureLevel)
            throw new FeatureLevelException(level);
        if (format != Format)
            throw new FormatException($"unsupported command format {format} (expected {Format})");
        if (level == 0)
            throw new FormatException("a command needs at least feature level 1");
        var time = (long)source.UInt64();
        var proposal = new ProposalId(source.UInt64(), source.UInt64());
        var parts = source.Byte();
        if (parts > (byte)EnvelopeParts.All || byte.PopCount((byte)(parts & (byte)EnvelopeParts.Callers)) > 1)
            throw new FormatException($"envelope parts {parts} are unknown");
        return new CommandHeader((CommandKind)kind, level, time, proposal, (EnvelopeParts)parts);
    }

    /// <summary>Null if the payload is too short.</summary>
    public static CommandKind? ReadKind(ReadOnlySpan<byte> payload) => payload.Length < SizeBytes ? null : (CommandKind)payload[KindOffset];

    public static ProposalId ReadProposal(ReadOnlySpan<byte> payload)
    {
        Expect(payload.Length);
        return new ProposalId(
            BinaryPrimitives.ReadUInt64LittleEndian(payload[ProposalOffset..]),
            BinaryPrimitives.ReadUInt64LittleEndian(payload[(ProposalOffset + sizeof(ulong))..]));
    }

    public static void StampTime(Span<byte> payload, long timeMillis)
    {
        Expect(payload.Length);
        BinaryPrimitives.WriteInt64LittleEndian(payload[TimeOffset..], timeMillis);
    }

    public static void StampFeatureLevel(Span<byte> payload, ushort level) => BinaryPrimitives.WriteUInt16LittleEndian(payload[FeatureLevelOffset..], level);

    private static void Expect(int lengthBytes)
    {
        if (lengthBytes < SizeBytes)
            throw new FormatException($"A command must have at least {SizeBytes} bytes, not {lengthBytes}.");
    }
}
