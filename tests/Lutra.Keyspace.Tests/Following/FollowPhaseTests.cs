using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests.Following;

/// <summary>The phases of docs/design/decisions/following.md, and the bytes in docs/formats.md.</summary>
public sealed class FollowPhaseTests : IDisposable
{
    private readonly Follower follower = new();

    private ulong Session => follower.Session;

    private ulong Fence => follower.State.Fence;

    public void Dispose() => follower.Dispose();

    [Fact]
    public void Writes_are_refused_until_the_promotion_and_a_retry_succeeds_after_it()
    {
        var put = new WriteCommand(Text.Put("k", "mine"));
        follower.Refuses(new TakeoverCommand(TakeoverAction.Begin));
        CopyEmptySource();
        follower.Do(FollowCopyTests.Put(Session, after: 1, revision: 2));
        follower.Refuses(new PromoteCommand(Session, Fence, 2));
        follower.Do(new TakeoverCommand(TakeoverAction.Begin));
        Assert.Equal(LutraError.ReadOnly, follower.Fixture.Do(put, key: "once").Refusal?.Error);
        Assert.Equal(LutraError.ReadOnly, follower.Fixture.Do(new AlarmCommand(new(1, AlarmKind.Corrupt), Raises: true)).Refusal?.Error);
        follower.Refuses(new PromoteCommand(Session, Fence, 3));
        follower.Do(new PromoteCommand(Session, Fence, 2));
        follower.Fixture.Restart();
        Assert.Null(follower.Fixture.Do(put, key: "once").Refusal);
        Assert.Equal(2, follower.Fixture.Range(Text.Get("k")).KeyValues[0].Version);
        follower.Refuses(FollowCopyTests.Put(Session, after: 3, revision: 4));
        follower.Refuses(new TakeoverCommand(TakeoverAction.Abort));
        follower.Refuses(new AttachCommand("etcd:2379", 1));
    }

    [Fact]
    public void Nothing_of_an_aborted_takeover_counts_in_the_next()
    {
        CopyEmptySource();
        follower.Do(new TakeoverCommand(TakeoverAction.Begin));
        var aborted = Fence;
        Assert.False(follower.State.HasAbandoned(aborted));
        follower.Do(new TakeoverCommand(TakeoverAction.Abort));
        follower.Refuses(new PromoteCommand(Session, aborted, 1));
        follower.Refuses(new TakeoverCommand(TakeoverAction.Begin));
        follower.Do(new ThawedCommand(Session, aborted));
        follower.Do(new TakeoverCommand(TakeoverAction.Begin));
        follower.Refuses(new PromoteCommand(Session, aborted, 1));
        follower.Refuses(new GiveUpCommand(Session, aborted, ""));
        Assert.Equal(
            (true, false, false), (follower.State.HasAbandoned(aborted), follower.State.HasAbandoned(Fence), follower.State.Owns(1)));
    }

    [Fact]
    public void Different_keys_refuse_a_takeover_unless_it_is_forced()
    {
        follower.Refuses(new TakeoverCommand(TakeoverAction.Force));
        CopyEmptySource();
        follower.Do(new ComparedCommand(new SourceComparison(ComparisonOutcome.KeysDiffer, 1, 0, Text.Bytes("k"))));
        follower.Refuses(new TakeoverCommand(TakeoverAction.Begin));
        follower.Fixture.TimeMillis = 1_700_000_000_000;
        follower.Do(new TakeoverCommand(TakeoverAction.Force));
        follower.Fixture.TimeMillis++;
        follower.Do(new TakeoverCommand(TakeoverAction.Force));
        Assert.Equal((1_700_000_000_000_000, 1), (follower.Revision, follower.State.FinalRevision));
        Assert.Equal(follower.Revision, follower.Fixture.Store.CompactRevision.Value);
    }

    [Fact]
    public void A_forced_takeover_keeps_revisions_short_once_all_members_would()
    {
        CopyEmptySource();
        follower.Fixture.TimeMillis = 1_800_000_000_000;
        follower.Fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.ShortRevisionsFeatureLevel));
        follower.Do(new TakeoverCommand(TakeoverAction.Force));
        Assert.Equal(3_215_520_000_000, follower.Revision);
    }

    [Fact]
    public void Only_an_empty_store_begins_to_follow()
    {
        using var store = new KeyspaceFixture();
        store.Put("mine");
        Assert.Equal(LutraError.ChangeRefused, store.Do(new AttachCommand("etcd:2379", 1)).Refusal?.Error);
        Assert.Null(store.Store.Following);
    }

    [Fact]
    public void The_state_and_the_accounts_survive_in_the_tables()
    {
        CopyEmptySource();
        follower.Do(
            new AccountsCommand(Session, false, 4, [("al", new UserAccount("al", "", true, ["r"]))], [("r", new RoleAccount("r", []))]));
        follower.Do(new AccountsCommand(Session, false, 9, [], [("r", null)]));
        follower.Do(new ComparedCommand(new SourceComparison(ComparisonOutcome.Equal, 1, 77, default)));
        follower.Do(new TakeoverCommand(TakeoverAction.Begin));
        var before = follower.State;
        follower.Fixture.Flush();
        follower.Fixture.ReopenTables();
        Assert.Equivalent(
            before with { LastComparison = null, LastEqual = null }, follower.State with { LastComparison = null, LastEqual = null });
        Assert.Equal((77u, follower.Fixture.TimeMillis), (follower.State.LastEqual!.Hash, follower.State.LastEqual.TimeMillis));
        var auth = follower.Fixture.Store.Auth;
        Assert.Equal((9UL, "al", 0), (auth.Revision, Assert.Single(auth.Users).Key, auth.Roles.Count));
    }

    [Fact]
    public void A_revision_has_the_documented_bytes()
    {
        var envelope = new CommandEnvelope(new ProposalId(0x1122334455667788, 9), 0x0102030405060708, Caller: Caller.Inside);
        var bytes = CommandCodec.Encode(envelope, FollowCopyTests.Put(session: 3, after: 1, revision: 2));
        Assert.Equal(
            "01 0C 0500 0807060504030201 8877665544332211 0900000000000000 04 05 03 01 02 01 01 016B 02 00 02 01 00 0176".Replace(" ", ""),
            Convert.ToHexString(bytes));
        Assert.Equal(bytes, CommandCodec.Encode(envelope, CommandCodec.Decode(bytes).Command));
        for (var length = 0; length < bytes.Length; length++)
            Assert.Throws<FormatException>(() => CommandCodec.Decode(bytes.AsMemory(0, length)));
    }

    /// <summary>A takeover is refused until the copy has been compared.</summary>
    private void CopyEmptySource()
    {
        using var source = new KeyspaceFixture();
        Assert.Null(follower.Copy(source));
        follower.Refuses(new TakeoverCommand(TakeoverAction.Begin));
        follower.Do(new ComparedCommand(new SourceComparison(ComparisonOutcome.Equal, 1, 0, default)));
    }
}
