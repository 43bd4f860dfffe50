using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Snapshots;
using Lutra.Keyspace.Tests.Snapshots;
using Lutra.Storage.Files;

namespace Lutra.Keyspace.Tests;

/// <summary>What needs only the metadata of keys reads no blob. The blobs are damaged here, so reading one throws.</summary>
public sealed class MetadataTests
{
    private const long Lease = long.MaxValue;

    [Fact]
    public void Lists_of_keys_and_estimates_read_no_blob()
    {
        using var fixture = WithBlobs();
        DamageBlobs(fixture);

        foreach (var sort in (SortTarget[])[SortTarget.Key, SortTarget.ModRevision])
        {
            var keys = fixture.Range(new RangeOperation(KeyRange.All, KeysOnly: true, Sort: sort)).KeyValues;
            Assert.Equal([(2, Lease), (3, Lease), (4, Lease)], keys.Select(key => ((int)key.CreateRevision.Value, key.Lease)));
        }

        Assert.Equal(1, fixture.Range(Text.Get("p/a") with { CountOnly = true }).Count);
        using var view = fixture.Store.Pin();
        Assert.Equal("p/"u8, Assert.Single(view.SizesOf([KeyRange.All]).Largest(withKeys: false, 5)).Name.Span);
        Assert.Throws<DamagedFileException>(() => fixture.Get("p/a"));
    }

    [Fact]
    public void Puts_deletes_and_snapshots_read_no_old_blob()
    {
        using var fixture = WithBlobs();
        DamageBlobs(fixture);

        fixture.Put("p/a", "new");
        Assert.Equal(2, fixture.Range(Text.Get("p/a")).KeyValues[0].Version);
        Assert.Equal(1, fixture.Delete("p/b").Deleted);
        Assert.Equal(2, fixture.Result<DeleteResult>(new DeleteOperation(KeyRange.All)).Deleted);

        using var view = fixture.Store.Pin();
        using var snapshot = new SnapshotSource(view, default, 0);
        while (snapshot.Next())
            Assert.True(snapshot.Key[0] < TableKeys.LeaseKeys);
    }

    [Fact]
    public void A_restored_store_lists_and_deletes_keys_without_their_values()
    {
        using var original = WithBlobs();
        using var restored = SnapshotFixture.Restore(SnapshotFixture.Save(original));
        Assert.Equal(original.All(), restored.All());
        restored.Log.AddRange(original.Log);
        DamageBlobs(restored);

        Assert.Equal(3, restored.Range(new RangeOperation(KeyRange.All, KeysOnly: true)).KeyValues.Length);
        Assert.Equal(3, restored.Result<DeleteResult>(new DeleteOperation(KeyRange.All)).Deleted);
    }

    [Fact]
    public void The_probe_of_an_update_skips_the_read_of_its_other_branch_unless_the_result_is_stored()
    {
        using var fixture = WithBlobs();
        DamageBlobs(fixture);
        var update = new WriteCommand(new TransactionOperation([], [Text.Put("p/a", "new")], [Text.Get("p/a")]));
        using var view = fixture.Tables.Pin();

        WriteProbe.Read(view, update, idempotencyKey: null, isDamageKnown: false);
        Assert.Throws<DamagedFileException>(() => WriteProbe.Read(view, update, "once", isDamageKnown: false));
    }

    [Theory]
    [InlineData(2000, 20_000)]
    [InlineData(1, 6000)]
    public void A_large_value_that_is_no_blob_is_not_read_either(int keyBytes, int valueBytes)
    {
        using var fixture = WithBlobs();
        var key = new string('k', keyBytes);
        fixture.Put(key, new string('w', valueBytes), Lease);
        fixture.Flush();
        var table = TablesOf(fixture).Max(StringComparer.Ordinal)!;
        fixture.Disk.Corrupt(table, fixture.Disk.ReadAll(table).AsSpan().IndexOf("wwww"u8) + 100, 1);
        fixture.Restart();

        Assert.Throws<DamagedFileException>(() => fixture.Get(key));
        Assert.Equal(4, fixture.Range(new RangeOperation(KeyRange.All, KeysOnly: true)).KeyValues.Count(each => each.Lease == Lease));
        fixture.Put(key, "new");
        Assert.Equal(2, fixture.Range(Text.Get(key)).KeyValues[0].Version);
    }

    private static KeyspaceFixture WithBlobs()
    {
        var fixture = new KeyspaceFixture();
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.FeatureLevel));
        fixture.Do(new GrantLeaseCommand(Lease, 60));
        foreach (var key in "abc")
            fixture.Put($"p/{key}", new string('v', 20_000), Lease);
        fixture.Flush();
        return fixture;
    }

    private static IEnumerable<string> TablesOf(KeyspaceFixture fixture) =>
        fixture.Disk.Paths.Where(path => path.EndsWith(".table", StringComparison.Ordinal));

    private static void DamageBlobs(KeyspaceFixture fixture)
    {
        var blobs = TablesOf(fixture).Single(path => fixture.Disk.ReadAll(path).AsSpan().StartsWith("LutraBlb"u8));
        for (var offset = 10_000; offset < 60_000; offset += 20_000)
            fixture.Disk.Corrupt(blobs, offset, 1);
        fixture.Restart();
    }
}
