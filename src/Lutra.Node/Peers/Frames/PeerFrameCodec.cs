using System.Diagnostics;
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
        var start = writer.Length;
        switch (frame)
        {
            case RaftFrame raft: WriteMessage(writer, raft.Message); break;
            case ProposeFrame propose: ProposalCodec.Write(writer, propose); break;
            case ProposeReplyFrame reply: ProposalCodec.Write(writer, reply); break;
            case LeaseFrame lease: LeaseFrameCodec.Write(writer, lease); break;
            case LeaseReplyFrame reply: LeaseFrameCodec.Write(writer, reply); break;
            case MemberChangeFrame change: MemberFrameCodec.Write(writer, change); break;
            case MemberChangeOutcomeFrame answer: MemberFrameCodec.Write(writer, answer); break;
            case RoomFrame room:
                writer.BeginFrame(FrameKind.Room);
                writer.Flag(room.HasRoom);
                break;
            case QuotaFrame quota:
                writer.BeginFrame(FrameKind.Quota);
                writer.Flag(quota.IsReached);
                break;
            case ReportFrame report: ReportCodec.Write(writer, report); break;
            case BackupFrame backup: BackupCodec.Write(writer, backup); break;
            case LatencyFrame latency: LatencyCodec.Write(writer, latency); break;
            case LagFrame lag:
                writer.BeginFrame(FrameKind.Lag);
                writer.Varint(lag.Applied.Value);
                writer.Varint((ulong)lag.RequestDelayMillis);
                writer.Varint((ulong)lag.ApplyDelayMillis);
                break;
            case HistoryAgesFrame ages:
                writer.BeginFrame(FrameKind.HistoryAges);
                HistoryAgesCodec.Write(writer, ages);
                break;
            case EvidenceFrame evidence:
                writer.BeginFrame(FrameKind.Evidence);
                EvidenceCodec.Write(writer, evidence.Members);
                break;
            case FormationFrame formation:
                writer.BeginFrame(FrameKind.Formation);
                FormationCodec.Write(writer, formation.Message);
                break;
            case TransferBeginFrame begin: TransferCodec.Write(writer, begin); break;
            case TransferChunkFrame chunk: TransferCodec.Write(writer, chunk); break;
            case TransferWantedFrame wanted: TransferCodec.Write(writer, wanted); break;
            case TransferEndedFrame ended: TransferCodec.Write(writer, ended); break;
            case StateWantedFrame wanted: TransferCodec.Write(writer, wanted); break;
            case HashWantedFrame wanted: ComparisonCodec.Write(writer, wanted); break;
            case HashFrame answer: ComparisonCodec.Write(writer, answer); break;
            case DataDiffersFrame told: ComparisonCodec.Write(writer, told); break;
            default: throw new UnreachableException($"No encoding for {frame.GetType().Name}.");
        }

        writer.EndFrame(start);
    }

    /// <summary>Reads the complete payload of a frame; throws <see cref="FormatException"/>.</summary>
    public static PeerFrame Read(FrameKind kind, ByteReader reader, NodeId from, NodeId to)
    {
        PeerFrame frame = kind switch
        {
            FrameKind.PreVoteRequest => new RaftFrame(ElectionCodec.ReadPreVoteRequest(ref reader, from, to)),
            FrameKind.PreVoteReply => new RaftFrame(ElectionCodec.ReadPreVoteReply(ref reader, from, to)),
            FrameKind.VoteRequest => new RaftFrame(ElectionCodec.ReadVoteRequest(ref reader, from, to)),
            FrameKind.VoteReply => new RaftFrame(ElectionCodec.ReadVoteReply(ref reader, from, to)),
            FrameKind.TimeoutNow => new RaftFrame(ElectionCodec.ReadTimeoutNow(ref reader, from, to)),
            FrameKind.AppendRequest => new RaftFrame(AppendCodec.ReadRequest(ref reader, from, to, hasOffer: false)),
            FrameKind.AppendWithOffer => new RaftFrame(AppendCodec.ReadRequest(ref reader, from, to, hasOffer: true)),
            FrameKind.AppendAccepted => new RaftFrame(AppendCodec.ReadAccepted(ref reader, from, to)),
            FrameKind.AppendRejected => new RaftFrame(AppendCodec.ReadRejected(ref reader, from, to)),
            FrameKind.Heartbeat => new RaftFrame(HeartbeatCodec.Read(ref reader, from, to)),
            FrameKind.HeartbeatReply => new RaftFrame(HeartbeatCodec.ReadReply(ref reader, from, to, hasDurable: false)),
            FrameKind.HeartbeatReplyWithDurable => new RaftFrame(HeartbeatCodec.ReadReply(ref reader, from, to, hasDurable: true)),
            FrameKind.SnapshotOffer => new RaftFrame(TransferCodec.ReadOffer(ref reader, from, to)),
            FrameKind.ReadIndexRequest => new RaftFrame(ReadIndexCodec.ReadRequest(ref reader, from, to)),
            FrameKind.ReadIndexReply => new RaftFrame(ReadIndexCodec.ReadReply(ref reader, from, to)),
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

    private static void WriteMessage(ByteWriter writer, Message message)
    {
        switch (message)
        {
            case AppendRequest request: AppendCodec.Write(writer, request); break;
            case AppendAccepted accepted: AppendCodec.Write(writer, accepted); break;
            case AppendRejected rejected: AppendCodec.Write(writer, rejected); break;
            case Heartbeat heartbeat: HeartbeatCodec.Write(writer, heartbeat); break;
            case HeartbeatReply reply: HeartbeatCodec.Write(writer, reply); break;
            case ReadIndexRequest request: ReadIndexCodec.Write(writer, request); break;
            case ReadIndexReply reply: ReadIndexCodec.Write(writer, reply); break;
            case PreVoteRequest request: ElectionCodec.Write(writer, request); break;
            case PreVoteReply reply: ElectionCodec.Write(writer, reply); break;
            case VoteRequest request: ElectionCodec.Write(writer, request); break;
            case VoteReply reply: ElectionCodec.Write(writer, reply); break;
            case TimeoutNow now: ElectionCodec.Write(writer, now); break;
            case SnapshotOffer offer: TransferCodec.Write(writer, offer); break;
            default: throw new UnreachableException($"No encoding for {message.GetType().Name}.");
        }
    }
}
