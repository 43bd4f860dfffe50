using Lutra.Keyspace.Commands;
using Lutra.Keyspace.History;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Views;
using Lutra.Storage.Bytes;
using Lutra.Storage.Scheduling;

namespace Lutra.Keyspace.Tests.History;

public sealed class StampTests
{
    private const long Start = 1_000_000;
    private const long Year = 365L * 86_400_000;

    private static readonly HistoryQuery All = new(KeyRange.All);

    [Fact]
    public void A_stamp_has_fixed_bytes()
    {
        var stamp = new RevisionStamp(RevisionCause.Write, 1_700_000_000_000, RunStart: 300, "al");
        var bytes = new ByteWriter();
        stamp.Write(bytes);
        Assert.Equal("0180D095FFBC31AC0202616C", Convert.ToHexString(bytes.Written));
        Assert.Equal(stamp, RevisionStamp.Read(bytes.WrittenMemory));
        Assert.Throws<FormatException>(() => RevisionStamp.Read(new byte[] { 4, 0, 0, 0 }));
    }

    [Fact]
    public void Revisions_before_the_feature_level_have_no_time_and_store_nothing_new()
    {
        using var fixture = new KeyspaceFixture();
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.StampsFeatureLevel - 1));
        PutAt(fixture, Start);
        Assert.Empty(Stamps(fixture));
        Assert.Contains("no revision", Assert.Throws<LutraException>(() => fixture.RevisionAt(Start)).Message, StringComparison.Ordinal);

        fixture.TimeMillis = Start + 100;
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.StampsFeatureLevel));
        PutAt(fixture, Start + 200);
        Assert.Equal([null, Start + 200], fixture.Changes(All).Select(change => change.Time?.ToUnixTimeMilliseconds()));
        Assert.Equal([2, 3], new[] { Start + 150, Start + 200 }.Select(fixture.RevisionAt));
        Assert.Contains("timestamps begin with revision 2", Assert.Throws<LutraException>(() => fixture.RevisionAt(Start + 50)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Members_agree_on_a_hash_whether_or_not_they_have_begun_to_stamp()
    {
        using var fixture = new KeyspaceFixture();
        using var other = HistoryReads.Stamping();
        PutAt(fixture, Start);
        HistoryPiece piece;
        using (var view = fixture.Store.Pin())
            piece = view.HistoryFrom(HistoryPlace.Start);
        var before = Hash(fixture, piece);
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.StampsFeatureLevel));
        Assert.Equal(before, Hash(fixture, piece));

        // The same key with a stamp is other data.
        PutAt(other, Start);
        Assert.NotEqual(before, Hash(other, piece));
    }

    [Fact]
    public void Revisions_of_one_millisecond_share_a_stamp_and_merges_drop_compacted_ones()
    {
        using var fixture = HistoryReads.Stamping(KeyspaceFixture.MergesAlways);
        foreach (var millis in new[] { 1, 2, 2, 2, 3 })
            PutAt(fixture, Start + millis);
        Assert.Equal([6, 3, 2, 1], Stamps(fixture));
        fixture.Compact(4);
        fixture.Merge();
        Assert.Equal([6, 3], Stamps(fixture));
        Assert.Equal([2, 2, 3], fixture.Changes(All).Select(change => change.Time!.Value.ToUnixTimeMilliseconds() - Start));
    }

    [Fact]
    public void An_expiry_counts_for_the_user_who_attached_the_key()
    {
        using var fixture = HistoryReads.Stamping();
        fixture.Put("a");
        fixture.Do(new GrantLeaseCommand(7, 60));
        fixture.DoAs(Caller.User("bob", 1), new WriteCommand(Text.Put("a", "bad") with { Lease = 7 }));
        fixture.Do(new RevokeLeaseCommand(7, Term: 1));
        var (before, after) = Assert.Single(fixture.Diff(new DiffQuery(KeyRange.All, new Revision(2)), "bob"));
        Assert.Equal(2, before!.ModRevision.Value);
        Assert.Null(after);
    }

    [Fact]
    public void The_end_of_a_lease_is_told_from_a_deletion()
    {
        using var fixture = HistoryReads.Stamping();
        foreach (var lease in new[] { 7, 8, 9 })
        {
            fixture.Do(new GrantLeaseCommand(lease, 60));
            fixture.Put($"{lease}", lease: lease);
        }

        fixture.Do(new RevokeLeaseCommand(7));
        fixture.Do(new RevokeLeaseCommand(8, Term: 1));
        fixture.Delete("9");
        Assert.Equal([ChangeKind.LeaseRevoked, ChangeKind.LeaseExpired, ChangeKind.Delete], fixture.Changes(All).Skip(3).Select(change => change.Kind));
    }

    [Theory]
    [InlineData(Year)]
    [InlineData(45)]
    [InlineData(-Year)]
    public void A_wrong_clock_spoils_only_its_own_revisions(long offsetMillis)
    {
        const long Now = 2 * Year;
        using var fixture = HistoryReads.Stamping();
        fixture.TimeMillis = Now;

        // Revisions 2 to 9, of which 5 and 6 come from the wrong clock.
        long[] times = [Now + 10, Now + 20, Now + 30, Now + 40 + offsetMillis, Now + 50 + offsetMillis, Now + 60, Now + 70, Now + 90];
        foreach (var time in times)
            PutAt(fixture, time);
        Assert.Equal(times, fixture.Changes(All).Select(change => change.Time!.Value.ToUnixTimeMilliseconds()));
        Assert.Equal([7, 7, 8, 8, 9, 9], new[] { 60, 69, 70, 89, 90, 10 * Year }.Select(after => fixture.RevisionAt(Now + after)));
    }

    [Theory]
    [InlineData(Year)]
    [InlineData(-Year)]
    public void Times_before_a_clock_went_far_wrong_are_still_found(long offsetMillis)
    {
        const long Now = 2 * Year;
        using var fixture = new KeyspaceFixture { TimeMillis = Now };
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.StampsFeatureLevel));
        foreach (var time in new[] { Now + 10, Now + 20, Now + 30, Now + 40 + offsetMillis, Now + 60 })
            PutAt(fixture, time);
        Assert.Equal([1, 2, 3], new[] { 5, 10, 25 }.Select(after => fixture.RevisionAt(Now + after)));
    }

    // In seconds; it is now 1000. Revision 2 has the first time.
    [Theory]
    [InlineData(new[] { 10, 90_000, 100 }, 50, "between 2 and 3")]
    [InlineData(new[] { 10, 90_000 }, 50, "between 2 and 3")]
    [InlineData(new[] { 10, 90_000, 50_000, 100 }, 50, "between 2 and 4")]
    [InlineData(new[] { 70, 90, 110, 130, 150, 100 }, 80, "between 2 and 6")]
    [InlineData(new[] { 10, 70, 90, 110, 130, 150, 100 }, 20, null)]
    [InlineData(new[] { 10, 60, 90_000, 100 }, 50, null)]
    [InlineData(new[] { 10, 103, 100 }, 50, null)]
    public void A_time_is_refused_only_if_a_clock_that_was_ahead_hides_its_revision(int[] times, int wanted, string? refusal)
    {
        using var fixture = HistoryReads.Stamping();
        var start = DateTimeOffset.FromUnixTimeMilliseconds(fixture.TimeMillis);
        foreach (var seconds in times)
            PutAt(fixture, start.AddSeconds(seconds).ToUnixTimeMilliseconds());
        var search = fixture.Run(state => new TimeSearch(start.AddSeconds(wanted), state.Revision, state.Floor, start.AddSeconds(1000)));
        if (refusal is null)
            Assert.Equal(2, search.Result.Value);
        else
            Assert.Contains(refusal, Assert.Throws<LutraException>(() => search.Result).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_page_ends_at_its_size_but_has_at_least_one_change()
    {
        using var fixture = HistoryReads.Stamping();
        foreach (var kibibytes in new[] { 100, 100, 100, 1000 })
            fixture.Put($"{fixture.Store.Revision}", new string('v', kibibytes * 1024));
        var (sizes, next) = (new List<int>(), (string?)null);
        do
        {
            var page = fixture.Run(state => new HistoryCursor(All with { Page = next }, state.Revision, state.Floor)).ToPage();
            sizes.Add(page.Items.Length);
            next = page.Next;

            // Later revisions are not part of the query.
            fixture.Put("later");
        }
        while (next is not null);
        Assert.Equal([2, 1, 1], sizes);
    }

    [Fact]
    public void A_page_that_was_compacted_meanwhile_fails_instead_of_leaving_a_gap()
    {
        using var fixture = HistoryReads.Stamping();
        for (var count = 0; count < 4; count++)
            fixture.Put("a");
        var next = fixture.Run(state => new HistoryCursor(All with { PageSize = 1 }, state.Revision, state.Floor)).ToPage().Next;
        fixture.Compact(4);
        Assert.Equal(
            LutraError.Compacted,
            Assert.Throws<LutraException>(() => fixture.Run(state => new HistoryCursor(All with { Page = next }, state.Revision, state.Floor))).Error);
    }

    private static void PutAt(KeyspaceFixture fixture, long timeMillis)
    {
        fixture.TimeMillis = timeMillis;
        fixture.Put("a");
    }

    private static IEnumerable<long> Stamps(KeyspaceFixture fixture) =>
        fixture.TableEntries().Where(entry => entry.Key[0] == TableKeys.Stamps).Select(entry => (long)entry.Version);

    private static UInt128 Hash(KeyspaceFixture fixture, HistoryPiece piece)
    {
        using var hasher = new PieceHasher(fixture.Store.Pin(), piece, long.MaxValue);
        Assert.Equal(Work.Finished, hasher.Advance(1 << 20));
        return hasher.Hash;
    }
}
