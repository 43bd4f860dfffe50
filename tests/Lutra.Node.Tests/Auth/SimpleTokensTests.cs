using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Node.Replica.Apply;

namespace Lutra.Node.Tests.Auth;

public sealed class SimpleTokensTests
{
    private long now;
    private readonly SimpleTokens tokens;

    public SimpleTokensTests() => tokens = new SimpleTokens(() => now, ttlMillis: 1000, startWallMillis: 0, origin: 7);

    [Theory]
    [InlineData(49_000, 8, false)]
    [InlineData(49_100, 8, false)]
    [InlineData(49_101, 8, true)]
    [InlineData(0, 7, true)]
    public void A_login_before_the_start_has_aged_but_an_own_one_is_new_whatever_the_leaders_clock(long time, ulong origin, bool isValid)
    {
        var restarted = new SimpleTokens(() => 100, ttlMillis: 1000, startWallMillis: 50_000, origin: 7);
        restarted.Applied([new TokenIssued("u", "t") { Login = new(new(origin, 1), time) }]);
        Assert.Equal(isValid, restarted.Use("t") is not null);
    }

    [Fact]
    public void A_token_lasts_until_nobody_has_used_it_for_its_time()
    {
        tokens.Applied([new TokenIssued("u", "t.1")]);
        for (var use = 0; use < 5; use++, now += 999)
            Assert.Equal("u", tokens.Use("t.1"));
        now++;
        Assert.Null(tokens.Use("t.1"));
        Assert.Equal(0, tokens.Count);
    }

    [Fact]
    public void A_token_ends_with_its_users_password_and_with_asking_for_users()
    {
        tokens.Applied([new TokenIssued("u", "a"), new TokenIssued("u", "b"), new TokenIssued("v", "c"), new UserTokensRevoked("u"), new TokenIssued("u", "d")]);
        Assert.Equal((null, null, "v", "u"), (tokens.Use("a"), tokens.Use("b"), tokens.Use("c"), tokens.Use("d")));
        tokens.Applied([new AllTokensRevoked()]);
        Assert.Equal((null, null), (tokens.Use("c"), tokens.Use("d")));
    }

    [Fact]
    public void There_are_never_too_many_and_those_unused_for_longest_go_first()
    {
        for (var at = 0; at < SimpleTokens.TokensMax; at++)
            tokens.Applied([new TokenIssued("u", $"t{at}")]);
        now = 10;
        Assert.NotNull(tokens.Use("t0"));
        tokens.Applied([new TokenIssued("u", "one more")]);
        Assert.InRange(tokens.Count, 1, SimpleTokens.TokensMax);
        Assert.NotNull(tokens.Use("t0"));
        Assert.NotNull(tokens.Use("one more"));
        Assert.Null(tokens.Use("t1"));
    }

    [Fact]
    public void A_hashed_token_works_beside_a_plain_one_and_its_hash_does_not()
    {
        var hashed = TokenText.Hashed("secret.2");
        tokens.Applied([new TokenIssued("old", "plain.1"), new TokenIssued("u", hashed) { IsHashed = true }]);
        Assert.Equal((null, null), (tokens.Use(hashed), tokens.Use("secret.3")));
        Assert.Equal(("old", "u", "u", null), (tokens.Use("plain.1"), tokens.Use("secret.2"), tokens.Use("secret.2"), tokens.Use(hashed)));
        tokens.Applied([new UserTokensRevoked("u")]);
        Assert.Null(tokens.Use("secret.2"));
    }
}
