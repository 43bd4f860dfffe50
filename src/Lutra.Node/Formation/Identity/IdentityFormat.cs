using System.Buffers.Binary;
using Lutra.Node.Model;
using Lutra.Node.Peers.Frames;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Checksums;

namespace Lutra.Node.Formation.Identity;

/// <summary>
/// One copy of a node's identity, little-endian. Header, 36 bytes: 8 bytes "LUTRA-ID", u16 version, u16 zero, u32 payload length, u64
/// sequence, u32 CRC32C of the payload, u32 zero, u32 CRC32C of the header before it. Payload: u64 node id, u64 boots, text label, text
/// cluster name, u8 stage (1 fresh, 2 proposed, 3 begun), unless fresh the proposal (<see cref="ClusterProposalFormat"/>), if begun the u64
/// log index at which the node joined and a u8 that is 1 if older data is to be deleted, u128 base state. A text is a u16 length and UTF-8.
/// </summary>
internal static class IdentityFormat
{
    public const ushort Version = 3;

    /// <summary>The space for one copy, enough for 64 members with the longest names and addresses.</summary>
    public const int SlotBytes = 64 * 1024;

    public const int ClusterNameBytesMax = 256;

    private const int HeaderBytes = 36;
    private const byte FreshStage = 1;
    private const byte ProposedStage = 2;
    private const byte BegunStage = 3;

    private static ReadOnlySpan<byte> Magic => "LUTRA-ID"u8;

    public static ReadOnlyMemory<byte> Write(NodeIdentity identity, ulong sequence)
    {
        var payload = new ByteWriter();
        WritePayload(payload, identity);
        var copy = new byte[HeaderBytes + payload.Length];
        payload.Written.CopyTo(copy.AsSpan(HeaderBytes));

        var header = copy.AsSpan(0, HeaderBytes);
        Magic.CopyTo(header);
        BinaryPrimitives.WriteUInt16LittleEndian(header[8..], Version);
        BinaryPrimitives.WriteInt32LittleEndian(header[12..], payload.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(header[16..], sequence);
        BinaryPrimitives.WriteUInt32LittleEndian(header[24..], Crc32C.Compute(payload.Written));
        BinaryPrimitives.WriteUInt32LittleEndian(header[32..], Crc32C.Compute(header[..32]));
        if (copy.Length > SlotBytes)
            throw new InvalidOperationException($"An identity of {copy.Length} bytes does not fit into {SlotBytes}.");
        return copy;
    }

    /// <exception cref="FormatException">The bytes are damaged.</exception>
    /// <exception cref="NotSupportedException">The copy is valid, but of a version that this build does not know.</exception>
    public static (NodeIdentity Identity, ulong Sequence) Read(ReadOnlySpan<byte> slot)
    {
        if (slot.Length < HeaderBytes || !slot.StartsWith(Magic))
            throw new FormatException("not an identity file");
        if (Crc32C.Compute(slot[..32]) != BinaryPrimitives.ReadUInt32LittleEndian(slot[32..]))
            throw new FormatException("header checksum mismatch");
        if (BinaryPrimitives.ReadUInt16LittleEndian(slot[8..]) is var version && version != Version)
            throw new NotSupportedException($"it has format version {version}, and this build reads version {Version} only");
        var length = BinaryPrimitives.ReadInt32LittleEndian(slot[12..]);
        if (length < 0 || length > slot.Length - HeaderBytes)
            throw new FormatException($"the record length {length} exceeds the slot size");
        var payload = slot.Slice(HeaderBytes, length);
        if (Crc32C.Compute(payload) != BinaryPrimitives.ReadUInt32LittleEndian(slot[24..]))
            throw new FormatException("checksum mismatch");
        return (ReadPayload(payload.ToArray()), BinaryPrimitives.ReadUInt64LittleEndian(slot[16..]));
    }

    private static void WritePayload(ByteWriter writer, NodeIdentity identity)
    {
        writer.UInt64(identity.Node.Value);
        writer.UInt64(identity.Boots);
        writer.ShortText(identity.Label.Text);
        writer.ShortText(identity.ClusterName);
        switch (identity.Formation)
        {
            case Fresh:
                writer.Byte(FreshStage);
                break;
            case Proposed proposed:
                writer.Byte(ProposedStage);
                ClusterProposalFormat.Write(writer, proposed.ClusterProposal);
                break;
            case Begun begun:
                writer.Byte(BegunStage);
                ClusterProposalFormat.Write(writer, begun.ClusterProposal);
                writer.UInt64(begun.JoinedAt.Value);
                writer.Byte(begun.DiscardsData ? (byte)1 : (byte)0);
                break;
            default:
                throw new System.Diagnostics.UnreachableException($"No encoding for {identity.Formation}");
        }
        writer.UInt128(identity.BaseState);
    }

    private static NodeIdentity ReadPayload(ReadOnlyMemory<byte> payload)
    {
        var reader = new ByteReader(payload);
        var node = new NodeId(reader.UInt64());
        var boots = reader.UInt64();
        var label = Label.Parse(reader.ShortText(Label.LengthMax));
        var clusterName = reader.ShortText(ClusterNameBytesMax);
        FormationRecord formation = reader.Byte() switch
        {
            FreshStage => Fresh.Record,
            ProposedStage => new Proposed(ClusterProposalFormat.Read(ref reader)),
            BegunStage => new Begun(ClusterProposalFormat.Read(ref reader), new LogIndex(reader.UInt64()), reader.Flag()),
            var stage => throw new FormatException($"unknown formation stage {stage}"),
        };
        var baseState = reader.UInt128();
        reader.ExpectEnd();
        return node.Value == 0 || boots == 0
            ? throw new FormatException("its node id or its boot counter is 0")
            : new NodeIdentity(node, label, clusterName, boots, formation, baseState);
    }
}
