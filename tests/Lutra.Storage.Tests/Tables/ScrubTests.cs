using Lutra.Storage.Files;

namespace Lutra.Storage.Tests.Tables;

/// <summary>The scrubber finds damage in tables that nobody reads.</summary>
public sealed class ScrubTests
{
    private const long Plenty = 1 << 20;

    [Fact]
    public void D14_each_damaged_table_is_found_in_one_round_and_reported_once_with_the_byte()
    {
        using var fixture = WithTables(3);
        var damaged = fixture.TablePaths[1];
        fixture.Disk.Corrupt(damaged, 100, 0x10);
        Rounds(fixture, 3);
        var found = Assert.Single(fixture.Damages);
        Assert.Equal(damaged, found.Path);
        Assert.InRange(found.OffsetBytes, 1, 100);
        Assert.Empty(fixture.Failures);
    }

    [Fact]
    public void D14_damage_at_either_end_of_a_table_is_found()
    {
        using var fixture = WithTables(2);
        fixture.Disk.Corrupt(fixture.TablePaths[0], 9, 1);
        fixture.Disk.Corrupt(fixture.TablePaths[1], fixture.Disk.ReadAll(fixture.TablePaths[1]).Length - 1, 1);
        Rounds(fixture, 1);
        Assert.Equal(fixture.TablePaths, fixture.Damages.Select(damage => damage.Path));
    }

    [Fact]
    public void An_unreadable_sector_is_damage_and_other_errors_of_a_read_are_not()
    {
        using var fixture = WithTables(2);
        fixture.Disk.Faults.FailReadIn = 1;
        fixture.Disk.MarkBad(fixture.TablePaths[1], 100);

        Rounds(fixture, 1);

        Assert.Equal(fixture.TablePaths[1], Assert.Single(fixture.Damages).Path);
        Assert.IsType<DamagedFileException>(OsErrors.OfRead("file", 0, new IOException("", OperatingSystem.IsWindows() ? 23 : 5)));
        Assert.IsType<DiskException>(OsErrors.OfRead("file", 0, new IOException("", 110)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Damage_is_remembered_until_a_whole_round_finds_none(byte mask)
    {
        using var fixture = WithTables(1);
        fixture.Disk.Corrupt(fixture.TablePaths[0], 100, mask);
        fixture.Store.NoteDamage(new DamagedFileException(fixture.TablePaths[0], 100, "found by a reader"));

        Rounds(fixture, 3);

        Assert.Equal(mask == 0, fixture.Store.Damage is null);
    }

    [Fact]
    [Reaches("storage: scrub found misread")]
    public void A_read_that_was_wrong_once_is_no_damage()
    {
        using var fixture = WithTables(1);
        fixture.Disk.Faults.MisreadIn = 1;
        Rounds(fixture, 2);
        Assert.Empty(fixture.Damages);
    }

    [Fact]
    public void It_reads_no_more_than_it_is_allowed_to()
    {
        using var fixture = WithTables(3);
        fixture.Store.Scrub(1);
        fixture.Settle();
        Assert.Equal(fixture.Disk.ReadAll(fixture.TablePaths[0]).Length, fixture.Store.ScrubProgress.ReadBytes);
        Assert.Equal(0, fixture.Store.ScrubProgress.Rounds);
    }

    [Fact]
    public void A_damaged_manifest_is_written_anew()
    {
        using var fixture = WithTables(2);
        var whole = fixture.Disk.ReadAll("tables/manifest");
        fixture.Disk.Corrupt("tables/manifest", 20, 1);
        Rounds(fixture, 1);
        Assert.Equal(whole, fixture.Disk.ReadAll("tables/manifest"));
        Assert.Empty(fixture.Damages);
        fixture.Restart();
        fixture.AssertShown(new Random(1));
    }

    [Fact]
    public void A_merge_that_meets_damage_reports_it_and_newer_tables_are_still_merged()
    {
        using var fixture = WithTables(1);
        fixture.Disk.Corrupt(fixture.TablePaths[0], 40, 1);
        for (var batch = 0; batch < 8; batch++)
        {
            fixture.Batch(new Random(batch));
            fixture.FlushAll();
        }

        Assert.Single(fixture.Damages);
        Assert.Empty(fixture.Failures);
        Assert.InRange(fixture.TablePaths.Count, 2, 4);

        fixture.Store.MergeAll();
        fixture.Settle();
        Assert.Equal((2, false), (fixture.TablePaths.Count, fixture.Store.IsReclaiming));
    }

    private static TableFixture WithTables(int count)
    {
        var fixture = new TableFixture(options: TableFixture.Small with { TablesMax = Math.Max(3, count) }) { TakesDamage = true };
        fixture.Open();
        for (var table = 0; table < count; table++)
        {
            fixture.Batch(new Random(table));
            fixture.FlushAll();
        }

        Assert.Equal(count, fixture.TablePaths.Count);
        return fixture;
    }

    private static void Rounds(TableFixture fixture, int count)
    {
        for (var end = fixture.Store.ScrubProgress.Rounds + count; fixture.Store.ScrubProgress.Rounds < end;)
        {
            fixture.Store.Scrub(Plenty);
            fixture.Settle();
        }
    }
}
