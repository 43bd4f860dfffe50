using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

public sealed class LeaseTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    [Fact]
    public async Task Keepalives_are_answered_in_order_with_zero_ttl_for_expired_leases()
    {
        var one = await GrantAsync(100);
        var other = await GrantAsync(200);
        using var stream = await node.Client.OpenAsync("/etcdserverpb.Lease/LeaseKeepAlive", ("hasleader", "true"));
        long[] asked = [one, 999, other, one, other];
        foreach (var lease in asked)
            await stream.SendAsync(new V3.LeaseKeepAliveRequest { ID = lease });
        foreach (var lease in asked)
        {
            var reply = await stream.ReadAsync<V3.LeaseKeepAliveResponse>();
            Assert.Equal((lease, lease == one ? 100 : lease == other ? 200 : 0), (reply!.ID, reply.TTL));
            Assert.True(reply.Header.RaftTerm > 0);
        }

        stream.CloseSending();
        Assert.Null(await stream.ReadAsync<V3.LeaseKeepAliveResponse>());
        Assert.Equal(0, stream.End.Status);
    }

    // More than are under way at a time, few, and one alone.
    [Fact]
    public async Task Keepalives_are_answered_in_order_however_many_come_at_once()
    {
        (long ID, long TTL)[] leases = [(await GrantAsync(100), 100), (await GrantAsync(200), 200), (999, 0)];
        using var stream = await node.Client.OpenAsync("/etcdserverpb.Lease/LeaseKeepAlive");
        foreach (var count in Enumerable.Range(0, 100).Select(round => round == 50 ? 500 : round % 4).Append(1))
        {
            for (var number = 0; number < count; number++)
                await stream.SendAsync(new V3.LeaseKeepAliveRequest { ID = leases[number % 3].ID });
            for (var number = 0; number < count; number++)
            {
                var reply = await stream.ReadAsync<V3.LeaseKeepAliveResponse>();
                Assert.Equal(leases[number % 3], (reply!.ID, reply.TTL));
            }
        }
    }

    [Fact]
    public async Task A_lease_id_in_use_is_refused_and_an_expired_lease_has_ttl_minus_one()
    {
        await node.Client.CallAsync<V3.LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", new V3.LeaseGrantRequest { ID = 4711, TTL = 60 });
        await node.RefusedAsync("/etcdserverpb.Lease/LeaseGrant", new V3.LeaseGrantRequest { ID = 4711, TTL = 60 }, 9, "etcdserver: lease already exists");
        await node.RefusedAsync("/etcdserverpb.Lease/LeaseGrant", new V3.LeaseGrantRequest { TTL = 9_000_000_001 }, 11, "etcdserver: too large lease TTL");
        await node.RefusedAsync("/etcdserverpb.Lease/LeaseRevoke", new V3.LeaseRevokeRequest { ID = 1 }, 5, "etcdserver: requested lease not found");
        var gone = await node.Client.CallAsync<V3.LeaseTimeToLiveResponse>("/etcdserverpb.Lease/LeaseTimeToLive", new V3.LeaseTimeToLiveRequest { ID = 5 });
        Assert.Equal((5, -1, 0), (gone.ID, gone.TTL, gone.GrantedTTL));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(long.MinValue)]
    [InlineData(long.MaxValue)]
    public async Task Every_id_except_0_can_be_a_lease(long lease)
    {
        await node.Client.CallAsync<V3.LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", new V3.LeaseGrantRequest { ID = lease, TTL = 60 });
        var key = node.Name();
        await node.PutAsync(key, "held", lease);
        using var stream = await node.Client.OpenAsync("/etcdserverpb.Lease/LeaseKeepAlive");
        await stream.SendAsync(new V3.LeaseKeepAliveRequest { ID = lease });
        Assert.Equal(60, (await stream.ReadAsync<V3.LeaseKeepAliveResponse>())!.TTL);
        var left = await node.Client.CallAsync<V3.LeaseTimeToLiveResponse>("/etcdserverpb.Lease/LeaseTimeToLive", new V3.LeaseTimeToLiveRequest { ID = lease, Keys = true });
        Assert.Equal((lease, key), (left.ID, left.Keys.Single().ToStringUtf8()));
        var list = await node.Client.CallAsync<V3.LeaseLeasesResponse>("/etcdserverpb.Lease/LeaseLeases", new V3.LeaseLeasesRequest());
        Assert.Contains(list.Leases, one => one.ID == lease);
        Assert.Equal(System.Net.HttpStatusCode.OK, (await node.Client.Http.GetAsync($"/leases/{lease}")).StatusCode);
        await node.Client.CallAsync<V3.LeaseRevokeResponse>("/etcdserverpb.Lease/LeaseRevoke", new V3.LeaseRevokeRequest { ID = lease });
        Assert.Equal(0, (await node.RangeAsync(new V3.RangeRequest { Key = EtcdNode.Bytes(key) })).Count);
    }

    private async Task<long> GrantAsync(long ttlSeconds) =>
        (await node.Client.CallAsync<V3.LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", new V3.LeaseGrantRequest { TTL = ttlSeconds })).ID;
}
