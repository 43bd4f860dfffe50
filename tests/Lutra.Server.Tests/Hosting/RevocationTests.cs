using Lutra.Keyspace.Model;
using Lutra.Server.Tests.Etcd;

namespace Lutra.Server.Tests.Hosting;

public sealed class RevocationTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    [Fact]
    public async Task A_large_revocation_waits_for_the_write_window_and_a_small_one_does_not()
    {
        var store = node.Served.Node;
        var window = store.Clients.Writes.Pool;
        var (large, small) = (await GrantAsync(keys: 100), await GrantAsync(keys: 3));
        using var account = store.Clients.Open("app:1");
        var client = store.As(Caller.Inside).On(account);
        using (await account.ReserveWriteAsync(window.CapacityBytes, default))
        using (await account.ReserveWriteAsync(window.CapacityBytes / 16, default))
        {
            await client.RevokeLeaseAsync(small);
            using var cancel = new CancellationTokenSource();
            var waiting = client.RevokeLeaseAsync(large, cancel.Token).AsTask();
            await cancel.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        }

        // It would fail if the first attempt had been proposed.
        await client.RevokeLeaseAsync(large);
        Assert.Empty(await store.LeasesAsync());
    }

    private async Task<long> GrantAsync(int keys)
    {
        var store = node.Served.Node;
        var lease = (await store.GrantLeaseAsync(3600)).Lease;
        await Task.WhenAll(Enumerable.Range(0, keys).Select(key => store.PutAsync(new PutOperation(EtcdNode.Bytes($"{lease}/{key}").Memory, default, lease)).AsTask()));
        return lease;
    }
}
