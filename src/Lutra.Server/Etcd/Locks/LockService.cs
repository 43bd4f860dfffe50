using Google.Protobuf;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Locks;

/// <summary><c>v3lockpb.Lock</c>: a lock lasts as long as its lease.</summary>
internal static class LockService
{
    private const string Service = "/v3lockpb.Lock/";
    private const string SessionExpired = "mutex: session is expired";

    public static IEnumerable<EtcdMethod> Methods =>
    [
        ProtoMethod.Unary(Service + "Lock", RequiredAccess.Keys, V3.LockRequest.Parser, LockAsync) with { IsLongRunning = true },
        ProtoMethod.Unary(Service + "Unlock", RequiredAccess.Keys, V3.UnlockRequest.Parser, UnlockAsync) with { Writes = true },
    ];

    private static async ValueTask<IMessage> LockAsync(EtcdCall call, V3.LockRequest request)
    {
        var queue = await LockQueue.WithLeaseAsync(call, request.Name.Memory, request.Lease);
        var at = await queue.WaitAsync(await queue.JoinAsync(ReadOnlyMemory<byte>.Empty), SessionExpired);
        return new V3.LockResponse { Header = call.HeaderAt(at).ToMessage(), Key = ByteString.CopyFrom(queue.Key) };
    }

    // Like etcd, this does not check whether the lock was held.
    private static async ValueTask<IMessage> UnlockAsync(EtcdCall call, V3.UnlockRequest request)
    {
        if (request.Key.IsEmpty)
            throw new GrpcException(EtcdErrors.EmptyKey);
        var result = await call.Node.DeleteAsync(new DeleteOperation(KeyRange.Single(request.Key.Memory)), default, call.Cancellation);
        return new V3.UnlockResponse { Header = call.HeaderAt(result.Revision).ToMessage() };
    }
}
