using System.Text;
using Lutra.Keyspace.Model;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Auth;

public sealed class UserRequestTests(AuthNode node) : IClassFixture<AuthNode>
{
    [Theory]
    [InlineData("put")]
    [InlineData("previous")]
    [InlineData("transaction")]
    public async Task Users_with_the_same_idempotency_key_share_neither_result_nor_lease(string way)
    {
        var (options, life, leases) = (new WriteOptions(way), TimeSpan.FromHours(1), new HashSet<long>());
        foreach (var user in (string[])["both", "root", "both", "root"])
        {
            var (store, key) = (node.Node.As(Caller.User(user, node.Node.Auth.Revision)), $"m/{way}/{user}");
            if (way == "transaction")
                await store.Transaction().Then(Do.Put(key, "1", life)).RunAsync(options);
            else
                await store.PutExpiringAsync(Do.Put(key, "1") with { ReturnPrevious = way == "previous" }, life, options);
            var stored = await node.Node.GetAsync(key);
            Assert.Equal(1, stored!.Version);
            leases.Add(stored.Lease);
        }

        Assert.Equal(2, leases.Count);
    }

    [Fact]
    public async Task A_retry_gets_the_result_and_the_lease_of_an_attempt_that_was_stored_without_a_user()
    {
        var (put, life, options) = (Do.Put("m/retried", "1"), TimeSpan.FromHours(1), new WriteOptions("retried"));
        var first = await node.Node.PutExpiringAsync(put, life, options);
        var retry = await node.Node.As(Caller.User("both", node.Node.Auth.Revision)).PutExpiringAsync(put, life, options);
        Assert.Equal((first.Revision, first.Lease), (retry.Revision, retry.Lease));
    }

    [Fact]
    public async Task A_user_that_is_added_with_a_hash_has_that_password()
    {
        Assert.Equal(3, await AddAsync("no hash"));
        Assert.Equal(0, await AddAsync(node.Node.Auth.Users["reader"].PasswordHash));
        await node.LoginAsync("hashed");
        await Assert.ThrowsAsync<LutraException>(() => node.Node.Users.LoginAsync("hashed", "").AsTask());

        async Task<int> AddAsync(string hash)
        {
            var add = new V3.AuthUserAddRequest { Name = "hashed", HashedPassword = Convert.ToBase64String(Encoding.ASCII.GetBytes(hash)) };
            return (await node.EndAsync(await node.LoginAsync("root"), "/etcdserverpb.Auth/UserAdd", add)).Status;
        }
    }
}
