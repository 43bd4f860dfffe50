using Google.Protobuf;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Locks;

/// <summary><c>v3electionpb.Election</c>: the first in the queue is the leader, and the value of its key is its proclamation.</summary>
internal static class ElectionService
{
    private const string Service = "/v3electionpb.Election/";
    private const string NotLeader = "election: not leader";

    public static IEnumerable<EtcdMethod> Methods =>
    [
        ProtoMethod.Unary(Service + "Campaign", RequiredAccess.Keys, V3.CampaignRequest.Parser, CampaignAsync) with { IsLongRunning = true },
        ProtoMethod.Unary(Service + "Proclaim", RequiredAccess.Keys, V3.ProclaimRequest.Parser, ProclaimAsync) with { Writes = true },
        new SingleRequestMethod(Service + "Leader", LeaderAsync) { Access = RequiredAccess.Keys },
        ProtoMethod.ServerStreaming(Service + "Observe", RequiredAccess.Keys, V3.LeaderRequest.Parser, ObserveAsync)
            with { IsOpenEnded = true },
        ProtoMethod.Unary(Service + "Resign", RequiredAccess.Keys, V3.ResignRequest.Parser, ResignAsync) with { Writes = true },
    ];

    private static async ValueTask<IMessage> CampaignAsync(EtcdCall call, V3.CampaignRequest request)
    {
        var queue = await LockQueue.WithLeaseAsync(call, request.Name.Memory, request.Lease);
        var entry = await queue.JoinAsync(request.Value.Memory);
        var leader = new V3.LeaderKey { Name = request.Name, Key = ByteString.CopyFrom(queue.Key), Rev = entry.Revision.Value, Lease = queue.Lease };


        // It may wait for long, and no account covers the value then.
        request.Value = ByteString.Empty;
        var at = await queue.WaitAsync(entry, NotLeader);
        return new V3.CampaignResponse { Header = call.HeaderAt(at).ToMessage(), Leader = leader };
    }

    private static async ValueTask<IMessage> ProclaimAsync(EtcdCall call, V3.ProclaimRequest request)
    {
        var leader = Required(request.Leader);
        var put = new PutOperation(leader.Key.Memory, request.Value.Memory, leader.Lease);
        var result = await call.Node.TransactAsync(new([StillLeads(leader)], [put], []), cancellationToken: call.Cancellation);
        return result.Succeeded
            ? new V3.ProclaimResponse { Header = call.HeaderAt(result.Revision).ToMessage() }
            : throw new GrpcException(GrpcStatusCode.Unknown, NotLeader);
    }

    private static async ValueTask LeaderAsync(EtcdCall call, ReadOnlyMemory<byte> request)
    {
        if (!await new ElectionObserver(call, ProtoMethod.Parse(V3.LeaderRequest.Parser, request).Name.Memory).SendLeaderAsync())
            throw new GrpcException(GrpcStatusCode.Unknown, "election: no leader");
    }

    private static Task ObserveAsync(EtcdCall call, V3.LeaderRequest request) => new ElectionObserver(call, request.Name.Memory).RunAsync();

    // Resigning without being the leader is no error.
    private static async ValueTask<IMessage> ResignAsync(EtcdCall call, V3.ResignRequest request)
    {
        var leader = Required(request.Leader);
        var result = await call.Node.TransactAsync(
            new TransactionOperation([StillLeads(leader)], [new DeleteOperation(KeyRange.Single(leader.Key.Memory))], []), cancellationToken: call.Cancellation);
        return new V3.ResignResponse { Header = call.HeaderAt(result.Revision).ToMessage() };
    }

    private static V3.LeaderKey Required(V3.LeaderKey? leader) =>
        leader ?? throw new GrpcException(GrpcStatusCode.Unknown, "\"leader\" field must be provided");

    private static Compare StillLeads(V3.LeaderKey leader) =>
        new(KeyRange.Single(leader.Key.Memory), CompareTarget.CreateRevision, CompareResult.Equal, leader.Rev);
}
