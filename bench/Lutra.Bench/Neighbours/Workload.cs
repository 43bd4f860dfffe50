using Lutra.Protocol.Etcd;
using static Lutra.Bench.Neighbours.RequestBuilder;

namespace Lutra.Bench.Neighbours;

/// <summary>
/// The requests that each caller of a neighbour repeats. Methods that reconfigure the cluster (members, leader, alarms, enabling
/// authentication) are left out.
/// </summary>
internal sealed record Workload(string Name, Func<RequestBuilder, Request[]> Requests)
{
    public static IReadOnlyList<Workload> All { get; } =
    [
        new("get", b => [b.Range(b.StoredKey, new())]),
        new("list", b => [b.Range(b.Data.Stored, new())]) { Scans = true },
        new("list-page", b => [b.Range(b.Data.Stored, new() { Limit = 500, Serializable = true }, "limit=500&consistency=local")]) { Scans = true },
        new("list-keys", b => [b.Range("stored/", new() { KeysOnly = true }, "limit=0&keys_only")]) { Scans = true },
        new("list-old", b => [b.Range(b.Data.Scratch, new() { Revision = b.OldRevision }, $"limit=0&revision={b.OldRevision}")]) { Scans = true },
        new("list-sorted", b => [b.Range(b.Data.Stored, new() { SortTarget = RangeRequest.Types.SortTarget.Value, Limit = 500 }, "limit=500&sort=value")]) { Scans = true },
        new("list-stream", b => [b.RangeStream(b.Data.Stored)]) { IsInEtcd = false },
        new("count", b => [b.Range("stored/", new() { CountOnly = true }, "count_only")]) { Scans = true },
        new("put", b => [b.Put()]),
        new("put-previous", b => [b.Put(previous: true)]),
        new("delete", b => [b.PutBatch(b.ScratchBatch), b.Delete(b.Data.Scratch)]),
        new("txn-put", b => [b.PutBatch(b.ScratchBatch)]),
        new("txn-get", b => [b.Txn([GetOp(b.StoredKey)], b.StoredKey)]),
        new("txn-put-list", b => [b.Txn([b.PutOp(b.ScratchKey), GetOp(b.Data.Stored)])]) { Scans = true },
        new("txn-compare-range", b => [b.Txn([b.PutOp(b.ScratchKey)], b.Data.Stored)]) { Scans = true },
        new("watch", b => [b.Watch(b.Data.Scratch)]) { Events = b => [b.Put()] },
        new("watch-many", b => [b.Watch(b.ScratchKey).Times(20)]) { Events = b => [b.Put()] },
        new("watch-history", b => [b.Watch("scratch/", b.OldRevision)]) { Events = b => [b.PutBatch(b.ScratchBatch)], Scans = true },
        new("history", b => [Request.Rest($"GET /history?prefix=scratch/&from_revision={b.OldRevision}")]) { IsInEtcd = false },
        new("diff", b => [Request.Rest($"GET /diff?prefix={b.Data.Scratch}&from_revision={b.OldRevision}")]) { IsInEtcd = false },
        new("undo", b => [Request.Rest($"POST /undo?prefix=scratch/&revision={b.OldRevision}")]) { IsInEtcd = false },
        new("lease-grant", b => [b.Grant(0, 5)]),
        new("lease-revoke", b => [b.Grant(b.Lease, 10), b.PutBatch(b.ScratchBatch, b.Lease), b.Revoke()]),
        new("lease-expire", b => [b.Grant(b.Lease, 3), b.PutBatch(b.ScratchBatch, b.Lease)]),
        new("lease-renew", b => [b.Call("Lease/LeaseKeepAlive", "lease/keepalive", new LeaseKeepAliveRequest { ID = b.Data.Lease }, $"POST /leases/{b.Data.Lease}/keepalive").Times(100)]),
        new("lease-keys", b => [b.Call("Lease/LeaseTimeToLive", "lease/timetolive", new LeaseTimeToLiveRequest { ID = b.Data.Lease, Keys = true }, $"GET /leases/{b.Data.Lease}?keys")]) { Scans = true },
        new("lease-list", b => [b.Grant(0, 5), b.Call("Lease/LeaseLeases", "lease/leases", new LeaseLeasesRequest(), "GET /leases")]),
        new("lock", b => [b.Grant(b.Lease, 10), b.Call("v3lockpb.Lock/Lock", "lock/lock", new LockRequest { Name = Bytes("lock"), Lease = b.Lease }), b.Revoke()]),
        new("campaign", Campaign),
        new("observe", b => [b.Call("v3electionpb.Election/Observe", "election/observe", new LeaderRequest { Name = Bytes("election") })]) { Events = Campaign },
        new("snapshot", b => [b.Call("Maintenance/Snapshot", "maintenance/snapshot", new SnapshotRequest(), "GET /snapshot")]),
        new("hash", b => [b.Call("Maintenance/HashKV", "maintenance/hashkv", new HashKVRequest()), b.Call("Maintenance/Hash", "maintenance/hash", new HashRequest())]) { Scans = true },

        // etcd documents that defragmentation blocks the member.
        new("defragment", b => [b.Call("Maintenance/Defragment", "maintenance/defragment", new DefragmentRequest())]) { IsInEtcd = false },
        new("status", b =>
        [
            b.Call("Maintenance/Status", "maintenance/status", new StatusRequest(), "GET /status"),
            b.Call("Cluster/MemberList", "cluster/member/list", new MemberListRequest(), "GET /members"),
            b.Call("Maintenance/Alarm", "maintenance/alarm", new AlarmRequest(), "GET /health"),
        ]),
        new("metrics", _ => [Request.Rest("GET /metrics")]),
        new("users", b =>
        [
            b.Call("Auth/UserAdd", "auth/user/add", new AuthUserAddRequest { Name = $"u{b.Batch}", Password = "secret", Options = new() }, $$"""POST /users {"name":"u{{b.Batch}}","password":"secret"}"""),
            b.Call("Auth/UserList", "auth/user/list", new AuthUserListRequest(), "GET /users"),
            b.Call("Auth/UserDelete", "auth/user/delete", new AuthUserDeleteRequest { Name = $"u{b.Batch}" }, $"DELETE /users/u{b.Batch}"),
        ]),
    ];

    /// <summary>For endless responses: the writes that cause their events, repeated by one well-behaved caller.</summary>
    public Func<RequestBuilder, Request[]>? Events { get; init; }

    /// <summary>Whether one request reads a whole data set.</summary>
    public bool Scans { get; init; }

    /// <summary>Whether it is part of the comparison with etcd.</summary>
    public bool IsInEtcd { get; init; } = true;

    private static Request[] Campaign(RequestBuilder b) =>
    [
        b.Grant(b.Lease, 10),
        b.Call("v3electionpb.Election/Campaign", "election/campaign", new CampaignRequest { Name = Bytes("election"), Lease = b.Lease, Value = b.Data.Value }),
        b.Call("v3electionpb.Election/Leader", "election/leader", new LeaderRequest { Name = Bytes("election") }),
        b.Revoke(),
    ];
}
