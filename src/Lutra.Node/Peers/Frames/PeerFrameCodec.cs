using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// Writes and reads every <see cref="PeerFrame"/>. The sender and receiver of Raft messages are not transmitted: they are the validated
/// ends of the connection, so that no node can impersonate another.
/// </summary>
internal static class PeerFrameCodec
{
    public static void Write(ByteWriter writer, PeerFrame frame)
    {
        var start = writer.BeginFrame();
        writer.EndFrame(start, WriteBody(writer, frame));
    }

    /// <summary>Reads the complete payload of a frame; throws <see cref="FormatException"/>.</summary>
    public static PeerFrame Read(FrameKind kind, ByteReader reader, NodeId from, NodeId to)
    {
        PeerFrame frame = kind switch
        {
            >= FrameKind.PreVoteRequest and <= FrameKind.HeartbeatReplyWithDurable =>
                new RaftFrame(RaftCodec.Read(kind, ref reader, from, to)),
            FrameKind.Propose => ProposalCodec.ReadPropose(ref reader),
            FrameKind.ProposeReply => ProposalCodec.ReadReply(ref reader),
            FrameKind.Lease => LeaseFrameCodec.ReadQuestions(ref reader),
            FrameKind.LeaseReply => LeaseFrameCodec.ReadReply(ref reader),
            FrameKind.MemberChange => MemberFrameCodec.ReadChange(ref reader),
            FrameKind.MemberChangeOutcome => MemberFrameCodec.ReadAnswer(ref reader),
            FrameKind.Room => new RoomFrame(reader.Flag()),
            FrameKind.Quota => new QuotaFrame(reader.Flag()),
            FrameKind.Report => ReportCodec.Read(ref reader),
            FrameKind.Backup => BackupCodec.Read(ref reader),
            FrameKind.Latency => LatencyCodec.Read(ref reader),
            FrameKind.Lag => new LagFrame(new LogIndex(reader.Varint()), reader.VarintLong(), reader.VarintLong()),
            FrameKind.HistoryAges => HistoryAgesCodec.Read(ref reader),
            FrameKind.Evidence => new EvidenceFrame(EvidenceCodec.Read(ref reader)),
            FrameKind.Formation => new FormationFrame(FormationCodec.Read(reader.Rest())),
            FrameKind.TransferBegin => TransferCodec.ReadBegin(ref reader),
            FrameKind.TransferChunk => TransferCodec.ReadChunk(ref reader),
            FrameKind.TransferWanted => TransferCodec.ReadWanted(ref reader),
            FrameKind.TransferEnded => TransferCodec.ReadEnded(ref reader),
            FrameKind.StateWanted => TransferCodec.ReadStateWanted(ref reader),
            FrameKind.HashWanted => ComparisonCodec.ReadHashWanted(ref reader),
            FrameKind.Hash => ComparisonCodec.ReadHash(ref reader),
            FrameKind.DataDiffers => ComparisonCodec.ReadDataDiffers(ref reader),
            _ => throw new FormatException($"Unknown frame type {(byte)kind}."),
        };
        reader.ExpectEnd();
        return frame;
    }

    private static FrameKind WriteBody(ByteWriter writer, PeerFrame frame) => frame switch
    {
        RaftFrame raft => RaftCodec.Write(writer, raft.Message),
        ProposeFrame propose => ProposalCodec.Write(writer, propose),
        ProposeReplyFrame reply => ProposalCodec.Write(writer, reply),
        LeaseFrame lease => LeaseFrameCodec.Write(writer, lease),
        LeaseReplyFrame reply => LeaseFrameCodec.Write(writer, reply),
        MemberChangeFrame change => MemberFrameCodec.Write(writer, change),
        MemberChangeOutcomeFrame answer => MemberFrameCodec.Write(writer, answer),
        RoomFrame room => WriteFlag(writer, FrameKind.Room, room.HasRoom),
        QuotaFrame quota => WriteFlag(writer, FrameKind.Quota, quota.IsReached),
        ReportFrame report => ReportCodec.Write(writer, report),
        BackupFrame backup => BackupCodec.Write(writer, backup),
        LatencyFrame latency => LatencyCodec.Write(writer, latency),
        LagFrame lag => WriteLag(writer, lag),
        HistoryAgesFrame ages => WriteAges(writer, ages),
        EvidenceFrame evidence => WriteEvidence(writer, evidence),
        FormationFrame formation => WriteFormation(writer, formation),
        TransferBeginFrame begin => TransferCodec.Write(writer, begin),
        TransferChunkFrame chunk => TransferCodec.Write(writer, chunk),
        TransferWantedFrame wanted => TransferCodec.Write(writer, wanted),
        TransferEndedFrame ended => TransferCodec.Write(writer, ended),
        StateWantedFrame wanted => TransferCodec.Write(writer, wanted),
        HashWantedFrame wanted => ComparisonCodec.Write(writer, wanted),
        HashFrame answer => ComparisonCodec.Write(writer, answer),
        DataDiffersFrame told => ComparisonCodec.Write(writer, told),
    };

    private static FrameKind WriteFlag(ByteWriter writer, FrameKind kind, bool flag)
    {
        writer.Flag(flag);
        return kind;
    }

    private static FrameKind WriteLag(ByteWriter writer, LagFrame lag)
    {
        writer.Varint(lag.Applied.Value);
        writer.Varint((ulong)lag.RequestDelayMillis);
        writer.Varint((ulong)lag.ApplyDelayMillis);
        return FrameKind.Lag;
    }

    private static FrameKind WriteAges(ByteWriter writer, HistoryAgesFrame ages)
    {
        HistoryAgesCodec.Write(writer, ages);
        return FrameKind.HistoryAges;
    }

    private static FrameKind WriteEvidence(ByteWriter writer, EvidenceFrame evidence)
    {
        EvidenceCodec.Write(writer, evidence.Members);
        return FrameKind.Evidence;
    }

    private static FrameKind WriteFormation(ByteWriter writer, FormationFrame formation)
    {
        FormationCodec.Write(writer, formation.Message);
        return FrameKind.Formation;
    }
}
