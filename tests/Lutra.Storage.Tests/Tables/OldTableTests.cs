using System.Text;

namespace Lutra.Storage.Tests.Tables;

/// <summary>Tables of the formats that are no longer written. Each folder in Recorded has the entries of <see cref="Fill"/>.</summary>
public sealed class OldTableTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void A_table_is_read_and_merged_with_those_of_today(int format)
    {
        var random = new Random(Seeded.Seed(format));
        using var fixture = new TableFixture(options: TableFixture.WithBlobs with { MemtableBytes = 100_000 });
        fixture.Open();
        Fill(fixture);
        var recorded = Path.Combine(AppContext.BaseDirectory, "Tables", "Recorded", $"format-{format}");
        foreach (var file in Directory.EnumerateFiles(recorded))
            fixture.Disk.Plant($"tables/{Path.GetFileName(file)}", File.ReadAllBytes(file));
        Assert.Equal(TableFixture.At(3), fixture.Restart().Durable);
        Assert.Equal(format, FormatOfTables());
        fixture.AssertShown(random);

        Fill(fixture);
        fixture.FlushAll();
        fixture.Store.MergeAll();
        fixture.Settle();
        fixture.Restart();
        Assert.Equal(5, FormatOfTables());
        fixture.AssertShown(random);
        fixture.AssertShownAbove(floor: 0);

        int FormatOfTables() =>
            fixture.TablePaths.Except(fixture.BlobPaths).Select(path => fixture.Disk.ReadAll(path)[8]).Distinct().Single();
    }

    private static void Fill(TableFixture fixture)
    {
        for (var round = 1; round <= 3; round++)
        {
            foreach (var (key, bytes) in new[] { ("a", 0), ("ab", 20), ("b", 100), ("bb", 3000), ("c", round == 1 ? 9000 : 1) })
                fixture.Put(Encoding.ASCII.GetBytes(key), [.. Enumerable.Range(round, bytes).Select(at => (byte)at)]);
            fixture.Publish();
        }
    }
}
