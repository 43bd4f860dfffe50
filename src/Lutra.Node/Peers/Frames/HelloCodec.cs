using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// Hello: u32 magic "LUT1", u16 oldest and u16 newest protocol, cluster name, u8 stage, u8 flags (1: a cluster id follows, 2: an expected
/// node follows, 4: the id was set by the user, 8: automatic membership, 16: stopping, 32: a leader priority follows), u64 node, [u128
/// cluster], [u64 expected], label, varint boots, peer address, client address, varint count of configured addresses and these, u128 base
/// state, varint term and varint last index at its start, varint index of the configuration, u64 run, varint feature level, [i8 leader
/// priority], u128 intended cluster, the evidence, with flag 64 the attributes, and u8 more flags (1: it wants to stop, 2: the configured
/// address follows, 4: a summary follows). Flag 128: it joins under any cluster name. Readers ignore what follows, so later versions can
/// add fields. Refused: a text, and optionally a u8 cause and the sender's hello. Ping and Pong: u64, echoed.
/// </summary>
internal static class HelloCodec
{
    public const int ListedMax = 64;
    public const int AddressBytesMax = 512;
    public const int NameBytesMax = 256;
    public const int RefusalBytesMax = 2048;

    private const uint Magic = 0x3154554C;
    private const byte HasCluster = 1;
    private const byte HasExpected = 2;
    private const byte LabelGiven = 4;
    private const byte AutoMembership = 8;
    private const byte Stopping = 16;
    private const byte HasPriority = 32;
    private const byte HasAttributes = 64;
    private const byte JoinsUnderAnyName = 128;

    // In the second byte of flags.
    private const byte WantsToStop = 1;
    private const byte HasConfiguredAddress = 2;
    private const byte HasSummary = 4;

    public static void Write(ByteWriter writer, Hello hello)
    {
        var start = writer.BeginFrame();
        WriteFields(writer, hello);
        writer.EndFrame(start, FrameKind.Hello);
    }

    private static void WriteFields(ByteWriter writer, Hello hello)
    {
        writer.UInt32(Magic);
        writer.UInt16(hello.ProtocolMin);
        writer.UInt16(hello.ProtocolMax);
        writer.Text(hello.ClusterName);
        writer.Byte((byte)hello.Stage);
        writer.Byte((byte)((hello.Cluster is null ? 0 : HasCluster) | (hello.Expected is null ? 0 : HasExpected) | (hello.LabelGiven ? LabelGiven : 0)
            | (hello.AutoMembership ? AutoMembership : 0) | (hello.IsStopping ? Stopping : 0)
            | (hello.LeaderPriority == 0 ? 0 : HasPriority) | (hello.Attributes.Length == 0 ? 0 : HasAttributes)
            | (hello.JoinsUnderAnyName ? JoinsUnderAnyName : 0)));
        writer.UInt64(hello.Node.Value);
        if (hello.Cluster is { } cluster)
            writer.UInt128(cluster.Value);
        if (hello.Expected is { } expected)
            writer.UInt64(expected.Value);
        writer.Text(hello.Label);
        writer.Varint(hello.Boots);
        writer.Text(hello.PeerAddress);
        writer.Text(hello.ClientAddress);
        writer.Varint((ulong)hello.Listed.Count);
        foreach (var address in hello.Listed)
            writer.Text(address);
        writer.UInt128(hello.BaseState);
        writer.Varint(hello.Opened.Term.Value);
        writer.Varint(hello.Opened.Last.Value);
        writer.Varint(hello.ConfigurationIndex.Value);
        writer.UInt64(hello.Run);
        writer.Varint(hello.FeatureLevel);
        if (hello.LeaderPriority != 0)
            writer.Byte(unchecked((byte)hello.LeaderPriority));
        writer.UInt128(hello.Intended?.Value ?? 0);
        EvidenceCodec.Write(writer, hello.Evidence);
        if (hello.Attributes.Length > 0)
            writer.Text(hello.Attributes);
        writer.Byte((byte)((hello.WantsToStop ? WantsToStop : 0) | (hello.ConfiguredAddress is null ? 0 : HasConfiguredAddress)
            | (hello.Summary is null ? 0 : HasSummary)));
        if (hello.ConfiguredAddress is { } configured)
            writer.Text(configured);
        if (hello.Summary is { } summary)
            EvidenceCodec.Write(writer, summary);
    }

    /// <summary>Reads a hello. Null if the protocols have no version in common, because the rest may then have any format.</summary>
    public static Hello? ReadHello(ByteReader reader, out ushort protocolMin, out ushort protocolMax)
    {
        if (reader.UInt32() != Magic)
            throw new FormatException("The peer handshake has an invalid magic number.");

        protocolMin = reader.UInt16();
        protocolMax = reader.UInt16();
        if (!PeerProtocol.IsSpoken(protocolMin, protocolMax))
            return null;

        var clusterName = reader.Text(NameBytesMax);
        var stage = (FormationStage)reader.Byte();
        if (!Enum.IsDefined(stage))
            throw new FormatException($"Unknown formation stage {(byte)stage}.");

        var flags = reader.Byte();
        var node = new NodeId(reader.UInt64());
        ClusterId? cluster = (flags & HasCluster) != 0 ? new ClusterId(reader.UInt128()) : null;
        NodeId? expected = (flags & HasExpected) != 0 ? new NodeId(reader.UInt64()) : null;
        if (node.Value == 0)
            throw new FormatException("The node ID must not be 0.");
        if (cluster is not null != (stage is FormationStage.Begun or FormationStage.Alone))
            throw new FormatException($"A node in stage {stage} {(cluster is null ? "must name a" : "must not name a")} cluster.");

        var label = reader.Text(NameBytesMax);
        var boots = reader.Varint();
        var peerAddress = reader.Text(AddressBytesMax);
        var clientAddress = reader.Text(AddressBytesMax);
        var listed = new string[reader.Count(itemBytesMin: 1, ListedMax)];
        for (var place = 0; place < listed.Length; place++)
            listed[place] = reader.Text(AddressBytesMax);
        var baseState = reader.UInt128();
        var opened = new OpenedLog(new Term(reader.Varint()), new LogIndex(reader.Varint()));
        var configurationIndex = new LogIndex(reader.Varint());
        var run = reader.UInt64();
        var featureLevel = reader.VarintUInt32();
        var leaderPriority = (flags & HasPriority) != 0 ? unchecked((sbyte)reader.Byte()) : default;
        var intended = reader.UInt128();
        var evidence = EvidenceCodec.Read(ref reader);
        var attributes = (flags & HasAttributes) != 0 ? reader.Text(MemberUrls.BytesMax) : "";
        var moreFlags = reader.Byte();
        return new Hello(
            protocolMin, protocolMax, clusterName, cluster, node, expected, label, (flags & LabelGiven) != 0, boots, peerAddress,
            clientAddress, stage, listed, configurationIndex)
        {
            BaseState = baseState,
            Opened = opened,
            Run = run,
            FeatureLevel = featureLevel,
            AutoMembership = (flags & AutoMembership) != 0,
            IsStopping = (flags & Stopping) != 0,
            LeaderPriority = leaderPriority,
            Intended = intended == 0 ? null : new ClusterId(intended),
            Evidence = evidence,
            Attributes = attributes,
            JoinsUnderAnyName = (flags & JoinsUnderAnyName) != 0,
            WantsToStop = (moreFlags & WantsToStop) != 0,
            ConfiguredAddress = (moreFlags & HasConfiguredAddress) != 0 ? reader.Text(AddressBytesMax) : null,
            Summary = (moreFlags & HasSummary) != 0 ? EvidenceCodec.ReadSummary(ref reader) : null,
        };
    }

    /// <param name="sender">Null for a receiver whose hello is unknown. It gets only the text.</param>
    public static void WriteRefused(ByteWriter writer, PeerRefusal refusal, Hello? sender)
    {
        var start = writer.BeginFrame();
        writer.Text(TextLimit.Shorten(refusal.Text, RefusalBytesMax));
        if (sender is not null)
        {
            writer.Byte((byte)refusal.Cause);
            WriteFields(writer, sender);
        }

        writer.EndFrame(start, FrameKind.Refused);
    }

    public static PeerRefusal ReadRefused(ByteReader reader, out Hello? sender)
    {
        var text = reader.Text(RefusalBytesMax);
        var cause = reader.Remaining > 0 ? (RefusalCause?)reader.Byte() : null;
        sender = cause is null ? null : ReadHello(reader, out _, out _);
        return new PeerRefusal(cause is { } known && Enum.IsDefined(known) ? known : RefusalCause.Other, text);
    }

    public static void WritePing(ByteWriter writer, FrameKind kind, ulong token)
    {
        var start = writer.BeginFrame();
        writer.UInt64(token);
        writer.EndFrame(start, kind);
    }

    public static ulong ReadPing(ByteReader reader)
    {
        var token = reader.UInt64();
        reader.ExpectEnd();
        return token;
    }
}
