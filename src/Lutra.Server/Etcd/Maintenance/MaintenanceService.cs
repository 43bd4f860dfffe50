using System.Globalization;
using Google.Protobuf;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Grpc;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Maintenance;

/// <summary><c>etcdserverpb.Maintenance</c>: most methods concern only the called member.</summary>
internal static class MaintenanceService
{
    private const string Service = "/etcdserverpb.Maintenance/";
    private static readonly TimeSpan ReportPatience = TimeSpan.FromSeconds(1);

    public static IEnumerable<EtcdMethod> Methods =>
    [
        ProtoMethod.Unary(Service + "Status", RequiredAccess.User, Pb.StatusRequest.Parser, StatusAsync) with { AllowedOnLearner = true, IsNodeStatus = true },
        ProtoMethod.Unary(Service + "Alarm", RequiredAccess.User, Pb.AlarmRequest.Parser, Alarms.AnswerAsync),
        ProtoMethod.Unary(Service + "Defragment", RequiredAccess.Root, Pb.DefragmentRequest.Parser, DefragmentAsync),
        ProtoMethod.Unary(Service + "Hash", RequiredAccess.Root, Pb.HashRequest.Parser, HashAsync),
        ProtoMethod.Unary(Service + "HashKV", RequiredAccess.Root, Pb.HashKVRequest.Parser, HashKeysAsync),
        ProtoMethod.ServerStreaming(Service + "Snapshot", RequiredAccess.Root, Pb.SnapshotRequest.Parser, static (call, _) => SnapshotStream.SendAsync(call)) with { AllowedOnLearner = true },
        ProtoMethod.Unary(Service + "MoveLeader", RequiredAccess.Root, Pb.MoveLeaderRequest.Parser, MoveLeaderAsync),
        ProtoMethod.Unary(Service + "Downgrade", RequiredAccess.Root, Pb.DowngradeRequest.Parser, DowngradeAsync),
    ];

    private static async ValueTask<IMessage> StatusAsync(EtcdCall call, Pb.StatusRequest request)
    {
        var status = await call.Node.StatusAsync(call.Cancellation);
        var report = await call.Node.ReportAsync(ReportPatience, call.Cancellation);
        var standing = call.Standing;

        // Like etcd's, the size excludes the log. Merges reclaim space continuously, so all of it is in use.
        var sizeBytes = report.State is { Tables: var tables } ? tables.TableBytes + tables.MemtableBytes : 0;
        var reply = new Pb.StatusResponse
        {
            Header = call.Header().ToMessage(),
            Version = EtcdVersions.Server,
            StorageVersion = EtcdVersions.Storage,
            DbSize = sizeBytes,
            DbSizeInUse = sizeBytes,
            DbSizeQuota = call.Node.Options.QuotaBytes,
            Leader = standing.LeaderMember,
            RaftTerm = standing.Term,
            RaftIndex = status.CommitIndex,
            RaftAppliedIndex = status.AppliedIndex,
            IsLearner = standing.Role == NodeRole.Learner,
            DowngradeInfo = new Pb.DowngradeInfo(),
        };
        if (standing.LeaderMember == 0)
            reply.Errors.Add(EtcdErrors.NoLeader.Message);
        foreach (var alarm in Alarms.Of(call, status))
            reply.Errors.Add(Alarms.ToText(alarm));
        return reply;
    }

    // Merges reclaim space continuously, so there is nothing to do.
    private static ValueTask<IMessage> DefragmentAsync(EtcdCall call, Pb.DefragmentRequest request) => new(new Pb.DefragmentResponse());

    // etcd hashes its database file. Here that is the hash of all revisions.
    private static async ValueTask<IMessage> HashAsync(EtcdCall call, Pb.HashRequest request)
    {
        var result = await call.Node.HashOfRevisionsAsync(Revision.None, call.Cancellation);
        return new Pb.HashResponse { Header = call.HeaderAt(result.Revision).ToMessage(), Hash = result.Hash };
    }

    private static async ValueTask<IMessage> HashKeysAsync(EtcdCall call, Pb.HashKVRequest request)
    {
        var result = await call.Node.HashOfRevisionsAsync(new Revision(request.Revision), call.Cancellation);
        return new Pb.HashKVResponse
        {
            Header = call.HeaderAt(result.Revision).ToMessage(),
            Hash = result.Hash,
            HashRevision = result.HashedUpTo.Value,
            CompactRevision = result.CompactRevision.Value > 0 ? result.CompactRevision.Value : -1,
        };
    }

    private static async ValueTask<IMessage> MoveLeaderAsync(EtcdCall call, Pb.MoveLeaderRequest request)
    {
        var standing = call.Standing;
        if (standing.LeaderMember != standing.Member || standing.Role != NodeRole.Leader)
            throw new GrpcException(EtcdErrors.NotLeader);
        var to = request.TargetID.ToString("x", CultureInfo.InvariantCulture);
        if ((await call.Node.MembersAsync(call.Cancellation)).Members.FirstOrDefault(member => member.Id == to) is not { IsLearner: false })
            throw new GrpcException(EtcdErrors.BadLeaderTransferee);
        try
        {
            await call.Node.MoveLeaderAsync(to, call.Cancellation);
        }
        catch (LutraException refused) when (refused.Error == LutraError.ChangeRefused)
        {
            throw new GrpcException(GrpcStatusCode.Unknown, "etcdserver: request timed out, leader transfer took too long");
        }

        return new Pb.MoveLeaderResponse();
    }

    // There is no older version to downgrade to. Cancelling always succeeds.
    private static ValueTask<IMessage> DowngradeAsync(EtcdCall call, Pb.DowngradeRequest request)
    {
        switch (request.Action)
        {
            case Pb.DowngradeRequest.Types.DowngradeAction.Cancel:
                return new(new Pb.DowngradeResponse { Header = call.Header().ToMessage(), Version = EtcdVersions.Cluster });
            case Pb.DowngradeRequest.Types.DowngradeAction.Validate or Pb.DowngradeRequest.Types.DowngradeAction.Enable:
                throw new GrpcException(
                    Version.TryParse(request.Version, out _) ? EtcdErrors.InvalidDowngradeTarget : EtcdErrors.WrongDowngradeVersion);
            default:
                throw new GrpcException(GrpcStatusCode.Unknown, "etcdserver: unknown method");
        }
    }
}
