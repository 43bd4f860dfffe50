using System.Text;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Tests;

/// <summary>The keys, live bytes and history of ranges and folders.</summary>
public sealed class UsageTests
{
    // Small blocks make deep trees of a few thousand keys.
    private static readonly TableOptions Deep = new(MemtableBytes: 200_000, BlockBytes: 400, TableBytes: 300_000);

    [Fact]
    public void A_small_folder_is_exact_beside_a_large_one_that_is_estimated()
    {
        using var fixture = new KeyspaceFixture(Deep);
        Fill(fixture, "a/", 6000, 100);
        Fill(fixture, "b:", 3, 10);
        Fill(fixture, "c/", 3000, 100);
        fixture.Put("alone", "v");
        fixture.Flush();

        var found = Survey(fixture, "");
        Assert.Equal(["a/", "c/", "b:", "alone"], found.Entries.Select(NameOf));
        Assert.Equal([true, true, false, false], found.Entries.Select(entry => entry.Usage.IsEstimate));
        Assert.InRange(found.Entries[0].Usage.Keys, 5700, 6300);
        Assert.InRange(found.Entries[0].Usage.LiveBytes / (6000 * KeyUsage.OfPut(7, 100)), 0.95, 1.05);
        Assert.Equal(3, found.Entries[2].Usage.Keys);
        Assert.Null(found.Rest);

        var flat = Survey(fixture, "a/", entriesMax: 100);
        Assert.All(flat.Entries, entry => Assert.Equal(1, entry.Usage.Keys));
        Assert.InRange(flat.Rest!.Value.Keys, 5700, 6100);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(3000)]
    [InlineData(9000)]
    public void Deleted_keys_become_history_at_once_and_vanish_with_a_compaction(int valueBytes)
    {
        using var fixture = WithBlobs();
        Fill(fixture, "a/", 2000, valueBytes);
        fixture.Flush();
        var before = Usage(fixture, "a/");
        Assert.InRange(before.LiveBytes / (2000 * KeyUsage.OfPut(7, valueBytes)), 0.93, 1.07);

        for (var key = 0; key < 2000; key += 2)
            fixture.Delete($"a/{key:D5}");
        var after = Usage(fixture, "a/");
        Assert.InRange(after.LiveBytes / before.LiveBytes, 0.45, 0.55);
        Assert.InRange((after.HistoryBytes - before.HistoryBytes) / (before.LiveBytes / 2), 0.9, 2);

        fixture.Compact(fixture.Put("z").Revision.Value);
        Assert.Equal(0, Usage(fixture, "a/").HistoryBytes);
        fixture.Result<DeleteResult>(new DeleteOperation(KeyRange.Prefix("a/"u8.ToArray())));
        using var view = fixture.Store.Pin();
        Assert.Equal(0, view.LiveBytesOf(KeyRange.Prefix("a/"u8.ToArray())));
    }

    [Theory]
    [InlineData("/registry/reports/daily", "/registry/pods/")]
    [InlineData("reports:daily", "session:")]
    public void A_key_with_many_large_versions_is_named_and_only_its_last_version_is_live(string hot, string others)
    {
        using var fixture = WithBlobs();
        Fill(fixture, others, 3000, 100);
        for (var version = 0; version < 300; version++)
            fixture.Put(hot, new string('x', 20_000));
        fixture.Flush();

        var largest = Survey(fixture, "").Largest[0];
        Assert.Equal((hot, false), (NameOf(largest), largest.IsFolder));
        Assert.InRange(largest.Usage.HistoryBytes, 5_500_000, 6_500_000);
        using var view = fixture.Store.Pin();
        var expected = (3000 * KeyUsage.OfPut(others.Length + 5, 100)) + 20_000.0;
        Assert.InRange(view.LiveBytesOf(KeyRange.All) / expected, 0.95, 1.05);
    }

    [Theory]
    [CheckTier]
    [InlineData(200)]
    [InlineData(9000)]
    public void A_few_live_keys_among_many_deleted_ones_are_counted_exactly(int valueBytes)
    {
        using var fixture = WithBlobs();
        for (var key = 0; key < 20_000; key += 1000)
            fixture.Put($"jobs/{key:D5}-kept", new string('x', valueBytes));
        var expected = Usage(fixture, "jobs/");
        Assert.False(expected.IsEstimate);
        Fill(fixture, "jobs/", 20_000, 10);
        for (var key = 0; key < 20_000; key++)
            fixture.Delete($"jobs/{key:D5}");
        fixture.Flush();

        var found = Assert.Single(Survey(fixture, "").Entries).Usage;
        Assert.Equal((20, expected.LiveBytes), (found.Keys, found.LiveBytes));
        using var view = fixture.Store.Pin();
        Assert.Equal(expected.LiveBytes, view.LiveBytesOf(KeyRange.Prefix("jobs/"u8.ToArray())));
    }

    [Fact]
    public void Live_keys_beyond_the_limit_of_the_scan_are_estimated()
    {
        using var fixture = new KeyspaceFixture(Deep);
        Fill(fixture, "jobs/", 12_000, 10);
        for (var key = 0; key < 12_000; key++)
        {
            if (key is >= 600 and < 10_800)
                fixture.Delete($"jobs/{key:D5}");
        }
        fixture.Flush();

        using var view = fixture.Tables.Pin();
        var range = KeyRange.Prefix("jobs/"u8.ToArray());
        var (versions, _) = KeyUsage.Sample(view, range, blocksMax: 32, withHistory: false);
        Assert.Equal(1250, versions.Count(version => version.Usage.Keys == 1));
        Assert.InRange(versions.Sum(version => version.Usage.Keys), 1400, 2400);
    }

    [Fact]
    public void A_parent_folder_counts_only_what_may_be_read()
    {
        using var fixture = new KeyspaceFixture(Deep);
        Fill(fixture, "teams/a/", 5, 10);
        Fill(fixture, "teams/b/", 5000, 100);
        fixture.Put("teams/shared", "v");
        var permitted = KeyPermissions.Of(
            [KeyRange.Prefix("teams/a/"u8.ToArray()), KeyRange.Single("teams/shared"u8.ToArray()), KeyRange.Prefix("x/"u8.ToArray())]);

        var top = Survey(fixture, "", readable: permitted.Within);
        Assert.Equal(("teams/", 6, false), (NameOf(Assert.Single(top.Entries)), top.Total.Keys, top.Total.IsEstimate));
        Assert.Equal(["teams/a/", "teams/shared"], Survey(fixture, "teams/", readable: permitted.Within).Entries.Select(NameOf));
        Assert.Empty(permitted.Within(KeyRange.Prefix("teams/b/"u8.ToArray())));
    }

    [Theory]
    [InlineData("/registry/pods/a", 0, "/registry/")]
    [InlineData("/registry/pods/a", 9, "/registry/pods/")]
    [InlineData("user:17:name", 5, "user:17:")]
    [InlineData("a//b/c", 2, "a//b/")]
    [InlineData("/alone", 0, "")]
    [InlineData("a/", 2, "")]
    public void A_folder_ends_with_the_first_separator_after_a_name(string key, int parentLength, string folder) =>
        Assert.Equal(folder, key[..KeyFolders.NextLength(Encoding.UTF8.GetBytes(key), parentLength)]);

    private static KeyspaceFixture WithBlobs()
    {
        var fixture = new KeyspaceFixture(Deep);
        fixture.Do(new Commands.SetFeatureLevelCommand(KeyspaceLimits.FeatureLevel));
        return fixture;
    }

    private static void Fill(KeyspaceFixture fixture, string prefix, int keys, int valueBytes)
    {
        for (var key = 0; key < keys; key++)
            fixture.Put($"{prefix}{key:D5}", new string('x', valueBytes));
    }

    private static string NameOf(NamedUsage entry) => Encoding.UTF8.GetString(entry.Name.Span);

    private static KeyUsage Usage(KeyspaceFixture fixture, string prefix)
    {
        using var view = fixture.Tables.Pin();
        return KeyUsage.Of(view, KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)));
    }

    private static PrefixUsage Survey(
        KeyspaceFixture fixture, string prefix, int entriesMax = 10, Func<KeyRange, IReadOnlyList<KeyRange>>? readable = null)
    {
        var survey = new UsageSurvey(Encoding.UTF8.GetBytes(prefix), entriesMax, readable ?? (range => [range]));
        using var view = fixture.Store.Pin();
        while (true)
        {
            if (view.Step(survey) is { } found)
                return found;
        }
    }
}
