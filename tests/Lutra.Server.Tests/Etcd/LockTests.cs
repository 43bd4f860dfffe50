using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

/// <summary>Locks and elections for which the server waits.</summary>
public sealed class LockTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    private const string Election = "/v3electionpb.Election/";

    [Fact]
    public async Task A_lock_passes_on_when_unlocked_or_its_lease_ends()
    {
        var name = EtcdNode.Bytes(node.Name());
        var (one, other, third) = (await GrantAsync(), await GrantAsync(), await GrantAsync());
        var held = await LockAsync(one);
        Assert.Equal($"{name.ToStringUtf8()}/{one:x}", held.Key.ToStringUtf8());
        Assert.Equal(held.Key, (await LockAsync(one)).Key);
        var second = LockAsync(other);
        await WaitersAsync(2);
        var last = LockAsync(third);
        await WaitersAsync(3);
        Assert.False(second.IsCompleted);
        await node.Client.CallAsync<V3.UnlockResponse>("/v3lockpb.Lock/Unlock", new V3.UnlockRequest { Key = held.Key });
        await second;
        Assert.False(last.IsCompleted);
        await node.Node.RevokeLeaseAsync(other);
        await last;

        Task<V3.LockResponse> LockAsync(long lease) =>
            node.Client.CallAsync<V3.LockResponse>("/v3lockpb.Lock/Lock", new V3.LockRequest { Name = name, Lease = lease });

        async Task WaitersAsync(int count)
        {
            await Poll.UntilAsync(async () =>
                (await node.Node.RangeAsync(new RangeOperation(KeyRange.Prefix(name.Memory), CountOnly: true))).Count >= count);
        }
    }

    [Fact]
    public async Task A_waiter_whose_lease_expires_gets_an_error()
    {
        var name = EtcdNode.Bytes(node.Name());
        await node.Client.CallAsync<V3.LockResponse>("/v3lockpb.Lock/Lock", new V3.LockRequest { Name = name });
        var lease = await GrantAsync();
        var holder = await node.Node.RangeAsync(new RangeOperation(KeyRange.Prefix(name.Memory)));
        var waiting = node.Client.TryAsync("/v3lockpb.Lock/Lock", new V3.LockRequest { Name = name, Lease = lease });
        await Poll.UntilAsync(async () =>
            (await node.Node.RangeAsync(new RangeOperation(KeyRange.Prefix(name.Memory), CountOnly: true))).Count >= 2);
        await node.Node.RevokeLeaseAsync(lease);
        await node.DeleteAsync(System.Text.Encoding.UTF8.GetString(holder.KeyValues[0].Key.Span));
        Assert.Equal((2, "mutex: session is expired"), ((await waiting).Status, (await waiting).Message));
        await node.RefusedAsync("/v3lockpb.Lock/Lock", new V3.LockRequest { Name = name, Lease = 12345 }, 5, "etcdserver: requested lease not found");
    }

    [Fact]
    public async Task An_elected_leader_proclaims_is_observed_and_resigns()
    {
        var name = EtcdNode.Bytes(node.Name());
        await node.RefusedAsync(Election + "Leader", new V3.LeaderRequest { Name = name }, 2, "election: no leader");
        var first = await CampaignAsync("one");
        using var observer = await node.Client.OpenAsync(Election + "Observe", new V3.LeaderRequest { Name = name });
        Assert.Equal("one", (await observer.ReadAsync<V3.LeaderResponse>())!.Kv.Value.ToStringUtf8());
        var second = CampaignAsync("two");
        await node.Client.CallAsync<V3.ProclaimResponse>(Election + "Proclaim", new V3.ProclaimRequest { Leader = first.Leader, Value = EtcdNode.Bytes("one more") });
        Assert.Equal("one more", (await observer.ReadAsync<V3.LeaderResponse>())!.Kv.Value.ToStringUtf8());
        Assert.Equal("one more", (await node.Client.CallAsync<V3.LeaderResponse>(Election + "Leader", new V3.LeaderRequest { Name = name })).Kv.Value.ToStringUtf8());
        Assert.False(second.IsCompleted);
        await node.Client.CallAsync<V3.ResignResponse>(Election + "Resign", new V3.ResignRequest { Leader = first.Leader });
        await second;
        Assert.Equal("two", (await observer.ReadAsync<V3.LeaderResponse>())!.Kv.Value.ToStringUtf8());
        await node.RefusedAsync(Election + "Proclaim", new V3.ProclaimRequest { Leader = first.Leader }, 2, "election: not leader");
        await node.Client.CallAsync<V3.ResignResponse>(Election + "Resign", new V3.ResignRequest { Leader = first.Leader });
        await node.RefusedAsync(Election + "Proclaim", new V3.ProclaimRequest(), 2, "\"leader\" field must be provided");
        await node.RefusedAsync(Election + "Resign", new V3.ResignRequest(), 2, "\"leader\" field must be provided");

        async Task<V3.CampaignResponse> CampaignAsync(string value) => await node.Client.CallAsync<V3.CampaignResponse>(
            Election + "Campaign", new V3.CampaignRequest { Name = name, Lease = await GrantAsync(), Value = EtcdNode.Bytes(value) });
    }

    private async Task<long> GrantAsync() => (await node.Node.GrantLeaseAsync(60)).Lease;
}
