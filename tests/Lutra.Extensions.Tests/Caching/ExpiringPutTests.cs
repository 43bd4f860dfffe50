using System.Text;
using Lutra.Extensions.Tests.Keys;
using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.Caching;

/// <summary>A put with a time to live, through every kind of client.</summary>
public sealed class ExpiringPutTests(RunningStore store)
{
    // Other tests also grant leases, but none with this time to live.
    private static readonly TimeSpan Unusual = TimeSpan.FromSeconds(7919);

    public static TheoryData<string> Kinds => ["node", "grpc", "rest", "other"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task The_key_has_a_lease_of_its_own(string kind)
    {
        await using var client = Open(kind);
        var written = await client.PutAsync($"expiring/{kind}", "otter", TimeSpan.FromSeconds(99.5));
        var found = (await client.GetAsync($"expiring/{kind}"))!;
        Assert.Equal("otter", found.Text());
        Assert.Equal(written.Lease, found.Lease);
        Assert.Equal(written.Revision, found.ModRevision);
        Assert.Equal(100, (await client.LeaseAsync(found.Lease)).GrantedTtlSeconds);
        await client.RevokeLeaseAsync(found.Lease);
        Assert.Null(await client.GetAsync($"expiring/{kind}"));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_repeated_request_is_done_once(string kind)
    {
        await using var client = Open(kind);
        var options = new WriteOptions($"expiring-{kind}");
        var first = await client.PutExpiringAsync(Do.Put($"expiring/once/{kind}", "otter"), TimeSpan.FromMinutes(1), options);
        var second = await client.PutExpiringAsync(Do.Put($"expiring/once/{kind}", "otter"), TimeSpan.FromMinutes(1), options);
        Assert.Equal((first.Revision, first.Lease), (second.Revision, second.Lease));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_refused_put_leaves_no_lease(string kind)
    {
        await using var client = Open(kind);
        var missing = new PutOperation(Encoding.UTF8.GetBytes("expiring/missing"), default, IgnoreValue: true);
        await Assert.ThrowsAsync<LutraException>(async () => await client.PutExpiringAsync(missing, Unusual));
        await Assert.ThrowsAsync<LutraException>(async () => await client.PutExpiringAsync(missing, TimeSpan.Zero));
        await Assert.ThrowsAsync<LutraException>(async () => await client.PutExpiringAsync(missing with { Lease = 7 }, TimeSpan.FromMinutes(1)));
        foreach (var lease in await store.Node.LeasesAsync())
            Assert.NotEqual(Unusual.TotalSeconds, await TimeToLiveAsync(lease));
    }

    [Fact]
    public async Task An_attempt_that_fails_late_does_not_revoke_the_lease_that_its_retry_uses()
    {
        var options = new WriteOptions("overtaken");
        ILutraClient stalled = new OvertakenClient(
            store.Node,
            async () => await store.Node.PutExpiringAsync(Do.Put("expiring/overtaken", "otter"), TimeSpan.FromHours(1), options));
        await Assert.ThrowsAsync<LutraException>(
            async () => await stalled.PutExpiringAsync(Do.Put("expiring/overtaken", "otter"), TimeSpan.FromHours(1), options));
        Assert.Equal("otter", (await store.Node.GetAsync("expiring/overtaken"))?.Text());
    }

    [Theory]
    [InlineData("node", false)]
    [InlineData("node", true)]
    [InlineData("grpc", false)]
    [InlineData("rest", true)]
    public async Task The_lease_ends_when_its_key_is_replaced_and_a_late_retry_does_not_revive_it(string kind, bool returnsPrevious)
    {
        await using var client = Open(kind);
        var key = $"expiring/replaced/{kind}/{returnsPrevious}";
        var put = new PutOperation(Encoding.UTF8.GetBytes(key), default, ReturnPrevious: returnsPrevious);
        var first = await client.PutExpiringAsync(put, TimeSpan.FromHours(1), new WriteOptions(key));
        var second = await client.PutExpiringAsync(put, TimeSpan.FromHours(1));
        await client.PutExpiringAsync(put, TimeSpan.FromHours(1), new WriteOptions(key));
        Assert.Equal([second.Lease], (await client.LeasesAsync()).Intersect([first.Lease, second.Lease]));
        await client.DeleteAsync(key);
        Assert.DoesNotContain(second.Lease, await client.LeasesAsync());
    }

    [Fact]
    public async Task A_conditional_REST_put_and_its_retry_leave_no_lease()
    {
        using var http = new HttpClient { DefaultRequestHeaders = { { "If-None-Match", "*" }, { "Idempotency-Key", "conditional" } } };
        using var body = new StringContent("""{"value":"otter"}""", Encoding.UTF8, "application/json");
        var url = new Uri($"http://{store.Address}/key/conditional?ttl=3600");
        (await http.PutAsync(url, body)).EnsureSuccessStatusCode();
        var lease = (await store.Node.GetAsync("conditional"))!.Lease;
        Assert.Contains(lease, await store.Node.LeasesAsync());
        await store.Node.DeleteAsync("conditional");
        (await http.PutAsync(url, body)).EnsureSuccessStatusCode();
        Assert.DoesNotContain(lease, await store.Node.LeasesAsync());
    }

    private async Task<double> TimeToLiveAsync(long lease)
    {
        try
        {
            return (await store.Node.LeaseAsync(lease)).GrantedTtlSeconds;
        }
        catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound)
        {
            // It belonged to another test.
            return 0;
        }
    }

    private ILutraClient Open(string kind) => kind == "other" ? new OlderClient(store.Node) : StoreKinds.Open(store, kind);

    /// <summary>Its put fails only after a retry on another node has succeeded.</summary>
    private sealed class OvertakenClient(ILutraClient store, Func<Task> retry) : OlderClient(store), ILutraClient
    {
        async ValueTask<PutResult> ILutraClient.PutAsync(PutOperation put, WriteOptions options, CancellationToken cancellationToken)
        {
            await retry();
            throw new LutraException(LutraError.Unavailable, "No leader is known.");
        }
    }
}
