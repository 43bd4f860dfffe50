using Lutra.Extensions.Tests.Keys;
using Lutra.Extensions.Tests.Support;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.DataProtection;

public sealed class DataProtectionTests(RunningStore store)
{
    [Fact]
    public async Task Replicas_read_what_another_one_protected()
    {
        await using var first = Replica(store.Node, "keys/");
        await using var second = Replica(store.Node, "keys/");
        var secret = first.GetDataProtector("cookies").Protect("otter");
        Assert.Equal("otter", second.GetDataProtector("cookies").Unprotect(secret));
        Assert.Single((await store.Node.RangeAsync(Do.GetPrefix("keys/"))).KeyValues);
    }

    [Theory]
    [ClassData(typeof(StoreKinds))]
    public async Task Replicas_that_both_find_no_key_use_the_same(string kind)
    {
        var (prefix, cookie) = ($"{Guid.NewGuid()}/", "");
        await using var client = StoreKinds.Open(store, kind);
        await using var fast = Replica(store.Node, prefix);
        await using var slow = Replica(new OvertakenClient(client, () => cookie = fast.GetDataProtector("a").Protect("ann")), prefix);

        Assert.Equal("bob", fast.GetDataProtector("a").Unprotect(slow.GetDataProtector("a").Protect("bob")));
        Assert.Equal("ann", slow.GetDataProtector("a").Unprotect(cookie));
        Assert.Equal(1, await store.Node.ListAsync(prefix).CountAsync());
    }

    private static ServiceProvider Replica(ILutraClient client, string prefix)
    {
        var services = new ServiceCollection().AddSingleton(client);
        services.AddLogging().AddDataProtection().SetApplicationName("shop").PersistKeysToLutra(prefix: prefix);
        return services.BuildServiceProvider();
    }

    private sealed class OvertakenClient(ILutraClient store, Action overtake) : OlderClient(store)
    {
        public override ValueTask<TransactionResult> TransactAsync(
            TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
        {
            overtake();
            return base.TransactAsync(transaction, options, cancellationToken);
        }
    }
}
