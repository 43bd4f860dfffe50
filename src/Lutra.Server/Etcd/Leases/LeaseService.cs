using Google.Protobuf;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Results;
using Lutra.Server.Etcd.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Leases;

internal static class LeaseService
{
    private const string Service = "/etcdserverpb.Lease/";
    private const long TtlSecondsMax = 9_000_000_000;

    public static IEnumerable<EtcdMethod> Methods =>
    [
        ProtoMethod.Unary(Service + "LeaseGrant", RequiredAccess.User, V3.LeaseGrantRequest.Parser, GrantAsync) with { Writes = true },
        ProtoMethod.Unary(Service + "LeaseRevoke", RequiredAccess.Keys, V3.LeaseRevokeRequest.Parser, RevokeAsync) with { Writes = true },
        new SingleRequestMethod(Service + "LeaseTimeToLive", TimeToLiveAsync) { Access = RequiredAccess.User },
        new SingleRequestMethod(Service + "LeaseLeases", ListAsync) { Access = RequiredAccess.User },
        new StreamingMethod(Service + "LeaseKeepAlive", static (call, requests) => new KeepAliveStream(call).RunAsync(requests))
        {
            Access = RequiredAccess.Keys,
            HasKey = true,
            IsOpenEnded = true,
        },
    ];

    private static async ValueTask<IMessage> GrantAsync(EtcdCall call, V3.LeaseGrantRequest request)
    {
        if (request.TTL > TtlSecondsMax)
            throw new GrpcException(EtcdErrors.LeaseTtlTooLarge);

        // The store raises a TTL that is too short; etcd treats 0 and less as too short, too.
        var granted = await call.Node.GrantLeaseAsync(Math.Max(request.TTL, 1), request.ID, call.Deadline);
        call.Load?.Leases.Add(granted.Lease);
        return new V3.LeaseGrantResponse { Header = call.HeaderAt(granted.Revision).ToMessage(), ID = granted.Lease, TTL = granted.TtlSeconds };
    }

    private static async ValueTask<IMessage> RevokeAsync(EtcdCall call, V3.LeaseRevokeRequest request)
    {
        if (request.ID == 0)
            throw new GrpcException(EtcdErrors.LeaseNotFound);
        var revoked = await call.Node.RevokeLeaseAsync(request.ID, call.Deadline);
        return new V3.LeaseRevokeResponse { Header = call.HeaderAt(revoked.Revision).ToMessage() };
    }

    private static async ValueTask TimeToLiveAsync(EtcdCall call, ReadOnlyMemory<byte> message)
    {
        var request = ProtoMethod.Parse(V3.LeaseTimeToLiveRequest.Parser, message);
        var reply = new V3.LeaseTimeToLiveResponse { ID = request.ID };
        try
        {
            var status = await call.Node.LeaseAsync(request.ID, withKeys: false, call.Cancellation);
            (reply.TTL, reply.GrantedTTL) = (status.TtlSeconds, status.GrantedTtlSeconds);
        }
        catch (LutraException gone) when (gone.Error == LutraError.LeaseNotFound)
        {
            // An expired lease is no error.
            (reply.TTL, request.Keys) = (-1, false);
        }

        reply.Header = call.Header().ToMessage();
        await (request.Keys ? SendListAsync(call, request.ID, header => new V3.LeaseTimeToLiveResponse(reply) { Header = header }) : call.SendAsync(reply));
    }

    private static ValueTask ListAsync(EtcdCall call, ReadOnlyMemory<byte> message)
    {
        ProtoMethod.Parse(V3.LeaseLeasesRequest.Parser, message);
        return SendListAsync(call, lease: null, static header => new V3.LeaseLeasesResponse { Header = header });
    }

    private static async ValueTask SendListAsync(EtcdCall call, long? lease, Func<V3.ResponseHeader, IMessage> head)
    {
        call.ReleaseRequest();
        using var reader = await call.Node.OpenLeaseListAsync(lease, call.Aborted);
        using var sender = new ResultSender(reader, new LeaseListFormat(call.Reply, head(call.Header().ToMessage())), call.Client, call.Aborted);
        await sender.MeasureAsync();
        await sender.SendAsync();
    }
}
