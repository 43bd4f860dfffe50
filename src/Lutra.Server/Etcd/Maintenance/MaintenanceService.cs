using System.Globalization;
using Google.Protobuf;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Maintenance;

/// <summary><c>etcdserverpb.Maintenance</c>: most methods concern only the called member.</summary>
internal static class MaintenanceService
{
    private const string Service = "/etcdserverpb.Maintenance/";
    private static readonly TimeSpan ReportPatience = TimeSpan.FromSeconds(1);

    public static IEnumerable<EtcdMethod> Methods =>
    [
        ProtoMethod.Unary(Service + "Status", RequiredAccess.User, V3.StatusRequest.Parser, StatusAsync) with { AllowedOnLearner = true, IsNodeStatus = true },
        ProtoMethod.Unary(Service + "Alarm", RequiredAccess.User, V3.AlarmRequest.Parser, Alarms.AnswerAsync),
        ProtoMethod.Unary(Service + "Defragment", RequiredAccess.Root, V3.DefragmentRequest.Parser, DefragmentAsync),
        ProtoMethod.Unary(Service + "Hash", RequiredAccess.Root, V3.HashRequest.Parser, HashAsync),
        ProtoMethod.Unary(Service + "HashKV", RequiredAccess.Root, V3.HashKVRequest.Parser, HashKeysAsync),
        ProtoMethod.ServerStreaming(Service + "Snapshot", RequiredAccess.Root, V3.SnapshotRequest.Parser, static (call, _) => SnapshotStream.SendAsync(call)) with { AllowedOnLearner = true },
        ProtoMethod.Unary(Service + "MoveLeader", RequiredAccess.Root, V3.MoveLeaderRequest.Parser, MoveLeaderAsync),
        ProtoMethod.Unary(Service + "Downgrade", RequiredAccess.Root, V3.DowngradeRequest.Parser, DowngradeAsync),
    ];

    private static async ValueTask<IMessage> StatusAsync(EtcdCall call, V3.StatusRequest request)
    {
        var status = await call.Node.StatusAsync(call.Cancellation);
        var report = await call.Node.ReportAsync(ReportPatience, call.Cancellation);
        var standing = call.Standing;

        // Like etcd's, the size excludes the log. Merges reclaim space continuously, so all of it is in use.
        var sizeBytes = report.State is { Tables: var tables } ? tables.TableBytes + tables.MemtableBytes : 0;
        var reply = new V3.StatusResponse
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
            DowngradeInfo = new V3.DowngradeInfo(),
        };
        if (standing.LeaderMember == 0)
            reply.Errors.Add(EtcdErrors.NoLeader.Message);
        foreach (var alarm in Alarms.Of(call, status))
            reply.Errors.Add(Alarms.ToText(alarm));
        return reply;
    }

    // Merges reclaim space continuously, so there is nothing to do.
    private static ValueTask<IMessage> DefragmentAsync(EtcdCall call, V3.DefragmentRequest request) => new(new V3.DefragmentResponse());

    // etcd hashes its database file. Here that is the hash of all revisions.
    private static async ValueTask<IMessage> HashAsync(EtcdCall call, V3.HashRequest request)
    {
        var result = await call.Node.HashOfRevisionsAsync(Revision.None, call.Cancellation);
        return new V3.HashResponse { Header = call.HeaderAt(result.Revision).ToMessage(), Hash = result.Hash };
    }

    private static async ValueTask<IMessage> HashKeysAsync(EtcdCall call, V3.HashKVRequest request)
    {
        var result = await call.Node.HashOfRevisionsAsync(new Revision(request.Revision), call.Cancellation);
        return new V3.HashKVResponse
        {
            Header = call.HeaderAt(result.Revision).ToMessage(),
            Hash = result.Hash,
            HashRevision = result.HashedUpTo.Value,
            CompactRevision = result.CompactRevision.Value > 0 ? result.CompactRevision.Value : -1,
        };
    }

    private static async ValueTask<IMessage> MoveLeaderAsync(EtcdCall call, V3.MoveLeaderRequest request)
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

        return new V3.MoveLeaderResponse();
    }

    // There is no older version to downgrade to. Cancelling always succeeds.
    private static ValueTask<IMessage> DowngradeAsync(EtcdCall call, V3.DowngradeRequest request)
    {
        switch (request.Action)
        {
            case V3.DowngradeRequest.Types.DowngradeAction.Cancel:
                return new(new V3.DowngradeResponse { Header = call.Header().ToMessage(), Version = EtcdVersions.Cluster });
            case V3.DowngradeRequest.Types.DowngradeAction.Validate or V3.DowngradeRequest.Types.DowngradeAction.Enable:
                throw new GrpcException(
                    Version.TryParse(request.Version, out _) ? EtcdErrors.InvalidDowngradeTarget : EtcdErrors.WrongDowngradeVersion);
            default:
                throw new GrpcException(GrpcStatusCode.Unknown, "etcdserver: unknown method");
        }
    }
}
