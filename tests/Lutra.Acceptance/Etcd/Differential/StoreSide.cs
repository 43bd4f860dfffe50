using Google.Protobuf;
using Lutra.Server.Tests.Etcd;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Differential;

/// <summary>One of the two stores during a sequence.</summary>
internal sealed class StoreSide(string endpoint) : IDisposable
{
    private static readonly ByteString First = ByteString.CopyFrom(0);
    private static readonly ByteString NeverWritten = ByteString.CopyFromUtf8("never written");

    private readonly Dictionary<long, long> chosen = [];
    private readonly GrpcClient client = new(endpoint);
    private readonly GatewayClient gateway = new(endpoint);
    private StoreUsers? users;
    private ulong member;
    private long begin;
    private int run;

    /// <summary>The store's revision in its last response.</summary>
    public long Revision { get; private set; }

    public GrpcClient Client => client;

    /// <summary>Removes everything. <see cref="BeginAsync"/> drops the history.</summary>
    public async Task ClearAsync()
    {
        var list = await client.CallAsync<V3.LeaseLeasesResponse>("/etcdserverpb.Lease/LeaseLeases", new V3.LeaseLeasesRequest());
        foreach (var lease in list.Leases)
            await client.TryAsync("/etcdserverpb.Lease/LeaseRevoke", new V3.LeaseRevokeRequest { ID = lease.ID });
        member = list.Header.MemberId;
        Revision = (await client.CallAsync<V3.DeleteRangeResponse>("/etcdserverpb.KV/DeleteRange", new V3.DeleteRangeRequest { Key = First, RangeEnd = First }))
            .Header.Revision;
        chosen.Clear();
    }

    /// <summary>Makes at least two revisions that leave nothing behind.</summary>
    public async Task SpendAsync(long revisions)
    {
        for (; revisions > 1; revisions--)
            await client.CallAsync<V3.PutResponse>("/etcdserverpb.KV/Put", new V3.PutRequest { Key = First });
        await client.CallAsync<V3.DeleteRangeResponse>("/etcdserverpb.KV/DeleteRange", new V3.DeleteRangeRequest { Key = First });
    }

    /// <summary>Starts a sequence. Nothing older is visible.</summary>
    public async Task BeginAsync(long revision)
    {
        begin = Revision = revision;
        run++;
        await client.TryAsync("/etcdserverpb.KV/Compact", new V3.CompactionRequest { Revision = revision, Physical = true });
    }

    public async Task<Answer> AskAsync(CallStep call)
    {
        if (IsMemberChange(call.Path))
            await SettleAsync();
        var request = Resolve(call.Request);
        var token = await Users.TokenAsync(call.Caller);
        var end = call.ThroughGateway ? await gateway.AskAsync(call.Path, request, token)
            : token is null ? await client.TryAsync(call.Path, request)
            : await client.TryAsync(call.Path, request, ("token", token));
        var replies = end.Replies.Select(reply => Replies.Parse(call.Path, reply)).ToArray();
        if (call.Chosen != 0 && replies is [V3.LeaseGrantResponse { ID: > 0 } granted])
            chosen[call.Chosen] = granted.ID;
        if (call.Chosen != 0 && replies is [V3.MemberAddResponse { Member: { } added }])
            chosen[call.Chosen] = unchecked((long)added.ID);
        foreach (var reply in replies)
            Note(reply);
        return new Answer(end.Status, Replies.WithoutSize(end.Message), [.. replies.Select(Symbols)]) { Http = call.ThroughGateway ? (int)end.Http : 0 };
    }

    /// <summary>The next request of this user logs in again.</summary>
    public void Forget(string name) => Users.Forget(name);

    public async Task<Answer> AskAsync(KeepAliveStep step)
    {
        using var stream = client.OpenAtOnce("/etcdserverpb.Lease/LeaseKeepAlive");
        var replies = new List<IMessage>();
        foreach (var lease in step.Leases)
        {
            await stream.SendAsync(new V3.LeaseKeepAliveRequest { ID = Places.Resolve(lease, chosen) });
            if (await stream.ReadAsync<V3.LeaseKeepAliveResponse>() is not { } reply)
                return new Answer(stream.End.Status, stream.End.Message, replies);
            replies.Add(Symbols(reply));
        }

        stream.CloseSending();
        while (await stream.ReadAsync<V3.LeaseKeepAliveResponse>() is { } unasked)
            replies.Add(Symbols(unasked));
        return new Answer(stream.End.Status, stream.End.Message, replies);
    }

    /// <summary>A copy of the request with the numbers of this run.</summary>
    public T Resolve<T>(T request)
        where T : IMessage => Places.Resolve(request, begin, run, chosen);

    public IMessage Symbols(IMessage reply) => Replies.WithoutNature(Places.Symbols(reply, run, chosen), member);

    /// <summary>Removes what a <see cref="PassingStep"/> left: users, roles and learners.</summary>
    public async Task EndPassingAsync()
    {
        await Users.RemoveAllAsync();
        var list = await client.CallAsync<V3.MemberListResponse>("/etcdserverpb.Cluster/MemberList", new V3.MemberListRequest());
        foreach (var other in list.Members.Where(one => one.ID != member))
        {
            await SettleAsync();
            await client.CallAsync<V3.MemberRemoveResponse>("/etcdserverpb.Cluster/MemberRemove", new V3.MemberRemoveRequest { ID = other.ID });
        }
    }

    private static bool IsMemberChange(string path) => path.StartsWith("/etcdserverpb.Cluster/Member", StringComparison.Ordinal) && !path.EndsWith("/MemberList", StringComparison.Ordinal);

    // etcd answers a change of members shortly before its raft library knows that it was applied. It then drops any other change, and never
    // answers it. A write that changes nothing is answered after that moment.
    private Task SettleAsync() => client.TryAsync("/etcdserverpb.KV/DeleteRange", new V3.DeleteRangeRequest { Key = NeverWritten });

    public void Dispose()
    {
        client.Dispose();
        gateway.Dispose();
    }

    private StoreUsers Users => users ??= new StoreUsers(client);

    private void Note(IMessage reply)
    {
        if (reply.Descriptor.FindFieldByName("header")?.Accessor.GetValue(reply) is V3.ResponseHeader header)
            Revision = Math.Max(Revision, header.Revision);
    }
}
