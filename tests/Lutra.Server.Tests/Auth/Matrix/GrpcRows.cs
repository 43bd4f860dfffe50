using Google.Protobuf;
using Google.Protobuf.Reflection;
using Lutra.Server.Tests.Etcd;
using static Lutra.Server.Tests.Auth.Matrix.MatrixCaller;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Auth.Matrix;

/// <summary>Who may call each method of gRPC, and an example request.</summary>
internal static class GrpcRows
{
    public static readonly Dictionary<string, (string LetIn, Func<MatrixNode, Task<IMessage>> Request)> All = new()
    {
        ["/etcdserverpb.KV/Range"] = (Read, With(node => new Pb.RangeRequest { Key = Bytes("m/"), RangeEnd = Bytes("m0") })),
        ["/etcdserverpb.KV/RangeStream"] = (Read, With(node => new Pb.RangeRequest { Key = Bytes("m/"), RangeEnd = Bytes("m0") })),
        ["/etcdserverpb.KV/Put"] = (Write, With(node => new Pb.PutRequest { Key = Bytes(node.Name()) })),
        ["/etcdserverpb.KV/DeleteRange"] = (Write, With(node => new Pb.DeleteRangeRequest { Key = Bytes(node.Name()) })),
        ["/etcdserverpb.KV/Txn"] = (Both, With(node => new Pb.TxnRequest
        {
            Compare = { new Pb.Compare { Key = Bytes(node.Name()) } },
            Success = { new Pb.RequestOp { RequestPut = new Pb.PutRequest { Key = Bytes(node.Name()) } } },
        })),
        ["/etcdserverpb.KV/Compact"] = (Root, With(node => new Pb.CompactionRequest { Revision = 1 << 30 })),
        ["/etcdserverpb.Watch/Watch"] = (Read, With(node => new Pb.WatchRequest { CreateRequest = new Pb.WatchCreateRequest { Key = Bytes("m/"), RangeEnd = Bytes("m0") } })),
        ["/etcdserverpb.Lease/LeaseGrant"] = (User, With(node => new Pb.LeaseGrantRequest { TTL = 60 })),
        ["/etcdserverpb.Lease/LeaseRevoke"] = (Write, async node => new Pb.LeaseRevokeRequest { ID = await LeasedAsync(node) }),
        ["/etcdserverpb.Lease/LeaseKeepAlive"] = (Write, async node => new Pb.LeaseKeepAliveRequest { ID = await LeasedAsync(node) }),
        ["/etcdserverpb.Lease/LeaseTimeToLive"] = (Read, async node => new Pb.LeaseTimeToLiveRequest { ID = await LeasedAsync(node), Keys = true }),
        ["/etcdserverpb.Lease/LeaseLeases"] = (Read, async node => await LeasedAsync(node) > 0 ? new Pb.LeaseLeasesRequest() : throw new InvalidOperationException()),
        ["/etcdserverpb.Cluster/MemberList"] = (User, With(node => new Pb.MemberListRequest { Linearizable = true })),
        ["/etcdserverpb.Cluster/MemberAdd"] = (Root, With(node => new Pb.MemberAddRequest())),
        ["/etcdserverpb.Cluster/MemberRemove"] = (Root, With(node => new Pb.MemberRemoveRequest { ID = 1 })),
        ["/etcdserverpb.Cluster/MemberUpdate"] = (Root, With(node => new Pb.MemberUpdateRequest { ID = 1 })),
        ["/etcdserverpb.Cluster/MemberPromote"] = (Root, With(node => new Pb.MemberPromoteRequest { ID = 1 })),
        ["/etcdserverpb.Maintenance/Alarm"] = (User, With(node => new Pb.AlarmRequest())),
        ["/etcdserverpb.Maintenance/Status"] = (User, With(node => new Pb.StatusRequest())),
        ["/etcdserverpb.Maintenance/Defragment"] = (Root, With(node => new Pb.DefragmentRequest())),
        ["/etcdserverpb.Maintenance/Hash"] = (Root, With(node => new Pb.HashRequest())),
        ["/etcdserverpb.Maintenance/HashKV"] = (Root, With(node => new Pb.HashKVRequest())),
        ["/etcdserverpb.Maintenance/Snapshot"] = (Root, With(node => new Pb.SnapshotRequest())),
        ["/etcdserverpb.Maintenance/MoveLeader"] = (Root, With(node => new Pb.MoveLeaderRequest { TargetID = 1 })),
        ["/etcdserverpb.Maintenance/Downgrade"] = (Root, With(node => new Pb.DowngradeRequest())),
        ["/etcdserverpb.Auth/Authenticate"] = (Anybody, With(node => new Pb.AuthenticateRequest { Name = "reader", Password = AuthNode.Password })),
        ["/etcdserverpb.Auth/AuthStatus"] = (Root, With(node => new Pb.AuthStatusRequest())),
        ["/etcdserverpb.Auth/AuthEnable"] = (Root, With(node => new Pb.AuthEnableRequest())),
        ["/etcdserverpb.Auth/AuthDisable"] = (Root, With(node => new Pb.AuthDisableRequest())),
        ["/etcdserverpb.Auth/UserAdd"] = (Root, With(node => new Pb.AuthUserAddRequest { Name = "root" })),
        ["/etcdserverpb.Auth/UserGet"] = ("self root", With(node => new Pb.AuthUserGetRequest { Name = "reader" })),
        ["/etcdserverpb.Auth/UserList"] = (Root, With(node => new Pb.AuthUserListRequest())),
        ["/etcdserverpb.Auth/UserDelete"] = (Root, With(node => new Pb.AuthUserDeleteRequest { Name = "who" })),
        ["/etcdserverpb.Auth/UserChangePassword"] = (Root, With(node => new Pb.AuthUserChangePasswordRequest { Name = "who", Password = "x" })),
        ["/etcdserverpb.Auth/UserGrantRole"] = (Root, With(node => new Pb.AuthUserGrantRoleRequest { User = "who", Role = "root" })),
        ["/etcdserverpb.Auth/UserRevokeRole"] = (Root, With(node => new Pb.AuthUserRevokeRoleRequest { Name = "who", Role = "root" })),
        ["/etcdserverpb.Auth/RoleAdd"] = (Root, With(node => new Pb.AuthRoleAddRequest { Name = "reading" })),
        ["/etcdserverpb.Auth/RoleGet"] = (Read, With(node => new Pb.AuthRoleGetRequest { Role = "reading" })),
        ["/etcdserverpb.Auth/RoleList"] = (Root, With(node => new Pb.AuthRoleListRequest())),
        ["/etcdserverpb.Auth/RoleDelete"] = (Root, With(node => new Pb.AuthRoleDeleteRequest { Role = "what" })),
        ["/etcdserverpb.Auth/RoleGrantPermission"] = (Root, With(node => new Pb.AuthRoleGrantPermissionRequest { Name = "what", Perm = new Pb.Permission { Key = Bytes("k") } })),
        ["/etcdserverpb.Auth/RoleRevokePermission"] = (Root, With(node => new Pb.AuthRoleRevokePermissionRequest { Role = "what", Key = Bytes("k") })),
        ["/v3lockpb.Lock/Lock"] = (Both, With(node => new Pb.LockRequest { Name = Bytes(node.Name()) })),
        ["/v3lockpb.Lock/Unlock"] = (Write, With(node => new Pb.UnlockRequest { Key = Bytes(node.Name()) })),
        ["/v3electionpb.Election/Campaign"] = (Both, With(node => new Pb.CampaignRequest { Name = Bytes(node.Name()) })),
        ["/v3electionpb.Election/Proclaim"] = (Both, With(node => new Pb.ProclaimRequest { Leader = new Pb.LeaderKey { Key = Bytes(node.Name()), Rev = 1 } })),
        ["/v3electionpb.Election/Leader"] = (Read, With(node => new Pb.LeaderRequest { Name = Bytes(node.Name()) })),
        ["/v3electionpb.Election/Observe"] = (Read, With(node => new Pb.LeaderRequest { Name = Bytes("m/elected") })),
        ["/v3electionpb.Election/Resign"] = (Both, With(node => new Pb.ResignRequest { Leader = new Pb.LeaderKey { Key = Bytes(node.Name()), Rev = 1 } })),
        ["/grpc.health.v1.Health/Check"] = (Anybody, With(node => new Pb.HealthCheckRequest())),
        ["/grpc.health.v1.Health/Watch"] = (Anybody, With(node => new Pb.HealthCheckRequest())),
        ["/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"] = (Anybody, With(node => new Pb.ServerReflectionRequest { ListServices = "" })),
        ["/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo"] =
            (Anybody, With(node => new Pb.ServerReflectionRequest { ListServices = "" })),
    };

    public static IEnumerable<MethodDescriptor> Described =>
        new[] { Pb.RpcReflection.Descriptor, Pb.V3LockReflection.Descriptor, Pb.V3ElectionReflection.Descriptor, Pb.HealthReflection.Descriptor, Pb.ReflectionReflection.Descriptor }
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
