using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests.Following;

public sealed class FollowTokenTests
{
    [Fact]
    public void Tokens_outlast_changes_of_the_sources_accounts_until_it_disables_authentication()
    {
        using var follower = new Follower();
        Assert.Empty(Replace(isEnabled: true, revision: 2));
        Assert.Empty(Replace(isEnabled: true, revision: 3));
        Assert.IsType<AllTokensRevoked>(Assert.Single(Replace(isEnabled: false, revision: 4)));

        IEnumerable<object> Replace(bool isEnabled, ulong revision)
        {
            Assert.Null(follower.Fixture.DoAs(Caller.Inside, new AccountsCommand(follower.Session, isEnabled, revision, [], [])).Refusal);
            return follower.Fixture.Store.TakeAuthEvents();
        }
    }
}
