using Google.Protobuf;
using Google.Protobuf.Reflection;
using Lutra.Server.Tests.Etcd;
using static Lutra.Server.Tests.Auth.Matrix.MatrixCaller;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Auth.Matrix;

/// <summary>Who may call each method of gRPC, and an example request.</summary>
internal static class GrpcRows
{
    public static readonly Dictionary<string, (string LetIn, Func<MatrixNode, Task<IMessage>> Request)> All = new()
    {
        ["/etcdserverpb.KV/Range"] = (Read, With(node => new V3.RangeRequest { Key = Bytes("m/"), RangeEnd = Bytes("m0") })),
        ["/etcdserverpb.KV/RangeStream"] = (Read, With(node => new V3.RangeRequest { Key = Bytes("m/"), RangeEnd = Bytes("m0") })),
        ["/etcdserverpb.KV/Put"] = (Write, With(node => new V3.PutRequest { Key = Bytes(node.Name()) })),
        ["/etcdserverpb.KV/DeleteRange"] = (Write, With(node => new V3.DeleteRangeRequest { Key = Bytes(node.Name()) })),
        ["/etcdserverpb.KV/Txn"] = (Both, With(node => new V3.TxnRequest
        {
            Compare = { new V3.Compare { Key = Bytes(node.Name()) } },
            Success = { new V3.RequestOp { RequestPut = new V3.PutRequest { Key = Bytes(node.Name()) } } },
        })),
        ["/etcdserverpb.KV/Compact"] = (Root, With(node => new V3.CompactionRequest { Revision = 1 << 30 })),
        ["/etcdserverpb.Watch/Watch"] = (Read, With(node => new V3.WatchRequest { CreateRequest = new V3.WatchCreateRequest { Key = Bytes("m/"), RangeEnd = Bytes("m0") } })),
        ["/etcdserverpb.Lease/LeaseGrant"] = (User, With(node => new V3.LeaseGrantRequest { TTL = 60 })),
        ["/etcdserverpb.Lease/LeaseRevoke"] = (Write, async node => new V3.LeaseRevokeRequest { ID = await LeasedAsync(node) }),
        ["/etcdserverpb.Lease/LeaseKeepAlive"] = (Write, async node => new V3.LeaseKeepAliveRequest { ID = await LeasedAsync(node) }),
        ["/etcdserverpb.Lease/LeaseTimeToLive"] = (Read, async node => new V3.LeaseTimeToLiveRequest { ID = await LeasedAsync(node), Keys = true }),
        ["/etcdserverpb.Lease/LeaseLeases"] = (Read, async node => await LeasedAsync(node) > 0 ? new V3.LeaseLeasesRequest() : throw new InvalidOperationException()),
        ["/etcdserverpb.Cluster/MemberList"] = (User, With(node => new V3.MemberListRequest { Linearizable = true })),
        ["/etcdserverpb.Cluster/MemberAdd"] = (Root, With(node => new V3.MemberAddRequest())),
        ["/etcdserverpb.Cluster/MemberRemove"] = (Root, With(node => new V3.MemberRemoveRequest { ID = 1 })),
        ["/etcdserverpb.Cluster/MemberUpdate"] = (Root, With(node => new V3.MemberUpdateRequest { ID = 1 })),
        ["/etcdserverpb.Cluster/MemberPromote"] = (Root, With(node => new V3.MemberPromoteRequest { ID = 1 })),
        ["/etcdserverpb.Maintenance/Alarm"] = (User, With(node => new V3.AlarmRequest())),
        ["/etcdserverpb.Maintenance/Status"] = (User, With(node => new V3.StatusRequest())),
        ["/etcdserverpb.Maintenance/Defragment"] = (Root, With(node => new V3.DefragmentRequest())),
        ["/etcdserverpb.Maintenance/Hash"] = (Root, With(node => new V3.HashRequest())),
        ["/etcdserverpb.Maintenance/HashKV"] = (Root, With(node => new V3.HashKVRequest())),
        ["/etcdserverpb.Maintenance/Snapshot"] = (Root, With(node => new V3.SnapshotRequest())),
        ["/etcdserverpb.Maintenance/MoveLeader"] = (Root, With(node => new V3.MoveLeaderRequest { TargetID = 1 })),
        ["/etcdserverpb.Maintenance/Downgrade"] = (Root, With(node => new V3.DowngradeRequest())),
        ["/etcdserverpb.Auth/Authenticate"] = (Anybody, With(node => new V3.AuthenticateRequest { Name = "reader", Password = AuthNode.Password })),
        ["/etcdserverpb.Auth/AuthStatus"] = (Root, With(node => new V3.AuthStatusRequest())),
        ["/etcdserverpb.Auth/AuthEnable"] = (Root, With(node => new V3.AuthEnableRequest())),
        ["/etcdserverpb.Auth/AuthDisable"] = (Root, With(node => new V3.AuthDisableRequest())),
        ["/etcdserverpb.Auth/UserAdd"] = (Root, With(node => new V3.AuthUserAddRequest { Name = "root" })),
        ["/etcdserverpb.Auth/UserGet"] = ("self root", With(node => new V3.AuthUserGetRequest { Name = "reader" })),
        ["/etcdserverpb.Auth/UserList"] = (Root, With(node => new V3.AuthUserListRequest())),
        ["/etcdserverpb.Auth/UserDelete"] = (Root, With(node => new V3.AuthUserDeleteRequest { Name = "who" })),
        ["/etcdserverpb.Auth/UserChangePassword"] = (Root, With(node => new V3.AuthUserChangePasswordRequest { Name = "who", Password = "x" })),
        ["/etcdserverpb.Auth/UserGrantRole"] = (Root, With(node => new V3.AuthUserGrantRoleRequest { User = "who", Role = "root" })),
        ["/etcdserverpb.Auth/UserRevokeRole"] = (Root, With(node => new V3.AuthUserRevokeRoleRequest { Name = "who", Role = "root" })),
        ["/etcdserverpb.Auth/RoleAdd"] = (Root, With(node => new V3.AuthRoleAddRequest { Name = "reading" })),
        ["/etcdserverpb.Auth/RoleGet"] = (Read, With(node => new V3.AuthRoleGetRequest { Role = "reading" })),
        ["/etcdserverpb.Auth/RoleList"] = (Root, With(node => new V3.AuthRoleListRequest())),
        ["/etcdserverpb.Auth/RoleDelete"] = (Root, With(node => new V3.AuthRoleDeleteRequest { Role = "what" })),
        ["/etcdserverpb.Auth/RoleGrantPermission"] = (Root, With(node => new V3.AuthRoleGrantPermissionRequest { Name = "what", Perm = new V3.Permission { Key = Bytes("k") } })),
        ["/etcdserverpb.Auth/RoleRevokePermission"] = (Root, With(node => new V3.AuthRoleRevokePermissionRequest { Role = "what", Key = Bytes("k") })),
        ["/v3lockpb.Lock/Lock"] = (Both, With(node => new V3.LockRequest { Name = Bytes(node.Name()) })),
        ["/v3lockpb.Lock/Unlock"] = (Write, With(node => new V3.UnlockRequest { Key = Bytes(node.Name()) })),
        ["/v3electionpb.Election/Campaign"] = (Both, With(node => new V3.CampaignRequest { Name = Bytes(node.Name()) })),
        ["/v3electionpb.Election/Proclaim"] = (Both, With(node => new V3.ProclaimRequest { Leader = new V3.LeaderKey { Key = Bytes(node.Name()), Rev = 1 } })),
        ["/v3electionpb.Election/Leader"] = (Read, With(node => new V3.LeaderRequest { Name = Bytes(node.Name()) })),
        ["/v3electionpb.Election/Observe"] = (Read, With(node => new V3.LeaderRequest { Name = Bytes("m/elected") })),
        ["/v3electionpb.Election/Resign"] = (Both, With(node => new V3.ResignRequest { Leader = new V3.LeaderKey { Key = Bytes(node.Name()), Rev = 1 } })),
        ["/grpc.health.v1.Health/Check"] = (Anybody, With(node => new V3.HealthCheckRequest())),
        ["/grpc.health.v1.Health/Watch"] = (Anybody, With(node => new V3.HealthCheckRequest())),
        ["/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"] = (Anybody, With(node => new V3.ServerReflectionRequest { ListServices = "" })),
        ["/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo"] =
            (Anybody, With(node => new V3.ServerReflectionRequest { ListServices = "" })),
    };

    public static IEnumerable<MethodDescriptor> Described =>
        new[] { V3.RpcReflection.Descriptor, V3.V3LockReflection.Descriptor, V3.V3ElectionReflection.Descriptor, V3.HealthReflection.Descriptor, V3.ReflectionReflection.Descriptor }
            .SelectMany(file => file.Services).SelectMany(service => service.Methods);

    private static Func<MatrixNode, Task<IMessage>> With(Func<MatrixNode, IMessage> request) => node => Task.FromResult(request(node));

    public static async Task<long> LeasedAsync(MatrixNode node)
    {
        var lease = (await node.Node.GrantLeaseAsync(3600)).Lease;
        await node.Node.PutAsync(new PutOperation(Bytes(node.Name()).Memory, default, lease));
        return lease;
    }

    private static ByteString Bytes(string text) => EtcdNode.Bytes(text);
}
