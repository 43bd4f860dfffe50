using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Apply;
using Lutra.Raft;
using Lutra.Storage.Files;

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

    [Fact]
    public void A_renewal_extends_a_token_that_is_unused_here_but_not_one_that_was_signed_out()
    {
        tokens.Applied([new TokenIssued("u", "a.1"), new TokenIssued("u", "b.2"), new TokenIssued("u", "c.3")]);
        now = 900;
        tokens.Applied([Notice(1, ends: false), Notice(2, ends: true), Notice(2, ends: false), Notice(1, ends: true) with { User = "v" }]);
        now = 1050;
        Assert.Equal(("u", null, null), (tokens.Use("a.1"), tokens.Use("b.2"), tokens.Use("c.3")));
        Assert.False(tokens.IsDueForRenewal("a.1"));
        now = 1100;
        Assert.True(tokens.IsDueForRenewal("a.1"));
    }

    [Theory]
    [InlineData(999, 1, "u")]
    [InlineData(1000, 1, null)]
    [InlineData(999, 2, null)]
    public void A_restart_without_the_log_keeps_the_sessions_that_have_not_ended(long restartMillis, int cluster, string? user)
    {
        var files = new MemoryDirectory();
        Start(0, 1).Applied(
        [
            new TokenIssued("u", "a.1"), new TokenIssued("u", "b.2"), new TokenIssued("u", "c.3"), Notice(1, ends: false),
            Notice(2, ends: false), Notice(2, ends: true),
        ]);
        var restarted = Start(restartMillis, cluster);
        Assert.Equal((user, null, null), (restarted.Use("a.1"), restarted.Use("b.2"), restarted.Use("c.3")));

        restarted.Applied([new UserTokensRevoked("u")]);
        Assert.Null(Start(restartMillis, cluster).Use("a.1"));

        SimpleTokens Start(long wallMillis, int id) =>
            new(() => 0, ttlMillis: 1000, wallMillis, origin: 7, new SessionFile(files, new ClusterId((UInt128)id), Assert.Fail));
    }

    [Fact]
    public void The_file_of_sessions_and_the_notices_have_the_documented_bytes()
    {
        var files = new MemoryDirectory();
        new SessionFile(files, new ClusterId(5), Assert.Fail).Save([new("h.1", "u", 300)]);
        var payload = new ChecksummedFile(files, "sessions", version: 1, sizeBytesMax: 100).Read()!;
        Assert.Equal($"05{new string('0', 30)}03682E310175AC02", Convert.ToHexString(payload));
        Assert.Equal("Renewal1 SignOut12", $"{new SessionNotice(1, Ends: false)} {new SessionNotice(12, Ends: true)}");
        Assert.Null(SessionNotice.Parse(TokenText.HashOf("SignOut12")));
    }

    [Theory]
    [InlineData(0, 8)]
    [InlineData(5000, 8)]
    [InlineData(0, 7)]
    public void Entries_that_are_applied_late_do_not_bring_a_token_back(long loginAppliedAt, ulong renewer)
    {
        now = loginAppliedAt;
        tokens.Applied([new TokenIssued("u", "a.1")]);
        now = 5000;
        tokens.Applied([Renewal(time: 200, renewer)]);
        Assert.Equal((null, "u"), (tokens.Use("a.1"), tokens.UserInDoubt("a.1")));
        tokens.Applied([Renewal(time: 5000, origin: 7), Renewal(time: 5000, origin: 8)]);
        Assert.Equal((null, null), (tokens.Use("a.1"), tokens.UserInDoubt("a.1")));
    }

    [Fact]
    public void A_late_node_keeps_a_session_whose_renewals_have_no_gap()
    {
        now = 2500;
        tokens.Applied([new TokenIssued("u", "a.1"), Renewal(time: 900, origin: 8), Renewal(time: 1800, origin: 8)]);
        Assert.Equal("u", tokens.Use("a.1"));
    }

    [Fact]
    public void A_renewal_shows_that_a_login_only_looked_old_because_the_leaders_clock_is_behind()
    {
        now = 5000;
        tokens.Applied([new TokenIssued("u", "a.1")]);
        Assert.Equal((null, "u"), (tokens.Use("a.1"), tokens.UserInDoubt("a.1")));
        tokens.Applied([Renewal(time: 10, origin: 7)]);
        Assert.Equal(("u", false), (tokens.Use("a.1"), tokens.IsDueForRenewal("a.1")));
    }

    [Fact]
    public void A_session_that_was_in_use_without_a_majority_is_renewed_afterwards()
    {
        tokens.Applied([new TokenIssued("u", "a.1")]);
        for (; now < 5000; now += 500)
            tokens.Use("a.1");
        tokens.Applied([Renewal(time: 5000, origin: 7)]);
        Assert.Equal(("u", false), (tokens.Use("a.1"), tokens.IsDueForRenewal("a.1")));
    }

    private static SessionChanged Renewal(long time, ulong origin) => new("u", new SessionNotice(1, false), new(new(origin, 1), time));

    private SessionChanged Notice(ulong login, bool ends) => new("u", new SessionNotice(login, ends), new(new(7, 1), now));
}
