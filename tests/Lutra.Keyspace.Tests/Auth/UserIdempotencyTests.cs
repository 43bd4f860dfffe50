using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests.Auth;

public sealed class UserIdempotencyTests
{
    [Fact]
    public void Keys_belong_to_a_user_from_their_feature_level_on_and_a_retry_across_it_is_applied_once()
    {
        using var fixture = new KeyspaceFixture();
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.UserIdempotencyFeatureLevel - 1));
        fixture.Enable();
        fixture.AddUser("u", "root");
        long? Put(string user, string value, string key) =>
            fixture.DoAs(fixture.As(user), new WriteCommand(Text.Put("k", value)), key).Result?.Revision.Value;

        Assert.Equal([2, null], [Put("root", "1", "old"), Put("u", "2", "old")]);
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.UserIdempotencyFeatureLevel));
        Assert.Equal([2, 3], [Put("root", "1", "old"), Put("u", "2", "old")]);
        Assert.Equal([4, 5, 4, 5], [Put("root", "1", "new"), Put("u", "1", "new"), Put("root", "1", "new"), Put("u", "1", "new")]);
        Assert.Null(Put("u", "2", "new"));
    }

    [Fact]
    public void A_retry_across_the_feature_level_is_not_applied_again_if_it_has_derived_another_lease()
    {
        using var fixture = new KeyspaceFixture();
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.UserIdempotencyFeatureLevel - 1));
        fixture.Enable();
        Assert.Null(Attempt(lease: 1));
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.UserIdempotencyFeatureLevel));
        Assert.Equal(LutraError.IdempotencyKeyReused, Attempt(lease: 2));

        LutraError? Attempt(long lease)
        {
            fixture.DoAs(fixture.As("root"), new GrantLeaseCommand(lease, 60));
            var write = new WriteCommand(new TransactionOperation([], [Text.Put("k", "1") with { Lease = lease }], []));
            return fixture.DoAs(fixture.As("root"), write, "key").Refusal?.Error;
        }
    }
}
