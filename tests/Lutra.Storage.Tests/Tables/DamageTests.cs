using System.Buffers.Binary;
using Lutra.Storage.Checksums;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tests.Tables;

/// <summary>Damaged data on the node's own disk and from others.</summary>
public sealed class DamageTests
{
    [Fact]
    public void An_inspection_names_the_damaged_table_and_changes_nothing()
    {
        using var fixture = new TableFixture();
        fixture.Open();
        for (var i = 0; i < 2; i++)
        {
            fixture.Batch(new Random(i));
            fixture.FlushAll();
        }
        Assert.All(TableInspection.Run(fixture.Files), table => Assert.Null(table.Fault));
        var damaged = fixture.TablePaths[0];
        fixture.Disk.Corrupt(damaged, 100, 0x10);
        var before = fixture.Disk.Operations;
        Assert.Equal(damaged, Assert.Single(TableInspection.Run(fixture.Files), table => table.Fault is not null).Path[^damaged.Length..]);
        Assert.Equal(before, fixture.Disk.Operations);
    }

    [Fact]
    public void A_flipped_byte_anywhere_in_a_table_is_detected()
    {
        using var fixture = WithOneTable();
        var path = Assert.Single(fixture.TablePaths);
        var saved = fixture.Disk.Save();
        for (var offset = 0; offset < fixture.Disk.ReadAll(path).Length; offset++)
        {
            fixture.Disk.Restore(saved);
            fixture.Disk.Corrupt(path, offset, (byte)(1 << (offset % 8)));
            var failure = Assert.ThrowsAny<DiskException>(() => ReadEverything(fixture));
            Assert.Equal(path, failure.Path);
            Assert.ThrowsAny<DiskException>(() => Verify(fixture, path));
        }
    }

    [Fact]
    public void A_newer_table_is_not_read_to_find_an_old_version()
    {
        using var fixture = new TableFixture(options: new TableOptions(BlockCacheBytes: 0));
        fixture.Open();
        for (var version = 1; version <= 2; version++)
        {
            fixture.Put([1], new byte[100]);
            fixture.Publish();
            fixture.FlushAll();
        }

        fixture.Disk.Corrupt(fixture.TablePaths.Max()!, 50, 1);
        using var view = fixture.Store.Pin();
        Assert.True(view.TryGet([1], versionMax: 1, out _, out _));
        Assert.Throws<DamagedFileException>(() => view.TryGet([1], versionMax: 2, out _, out _));
    }

    [Fact]
    public void A_large_value_is_not_read_to_find_its_key()
    {
        const int valueBytes = TreeWriter.SharedValueBytesMax + 1;
        using var fixture = new TableFixture(options: new TableOptions());
        fixture.Open();
        foreach (var key in "abc"u8)
            fixture.Put([key], new byte[valueBytes]);
        fixture.Publish();
        fixture.FlushAll();
        fixture.Restart();
        fixture.Disk.Corrupt(Assert.Single(fixture.TablePaths), valueBytes * 3 / 2, 1);
        using var view = fixture.Store.Pin();
        using var cursor = view.OpenCursor();
        Assert.True(cursor.Seek([], ulong.MaxValue));
        Assert.Equal(valueBytes, cursor.Value.Length);
        Assert.True(cursor.Next());
        Assert.Equal("b"u8, cursor.Key);
        Assert.Throws<DamagedFileException>(() => cursor.Value);
        Assert.True(cursor.Next());
        Assert.Equal(valueBytes, cursor.Value.Length);
        Assert.False(view.TryGet("aa"u8, ulong.MaxValue, out _, out _));
    }

    [Fact]
    public void A_flipped_byte_anywhere_in_the_manifest_is_detected_when_the_store_opens()
    {
        using var fixture = WithOneTable();
        var saved = fixture.Disk.Save();
        for (var offset = 0; offset < fixture.Disk.ReadAll("tables/manifest").Length; offset++)
        {
            fixture.Disk.Restore(saved);
            fixture.Disk.Corrupt("tables/manifest", offset, (byte)(1 << (offset % 8)));
            Assert.Equal("tables/manifest", Assert.Throws<DamagedFileException>(() => fixture.Restart()).Path);
        }
    }

    [Fact]
    public void A_merge_that_meets_damage_stops_the_node_and_names_the_place()
    {
        using var fixture = WithOneTable();
        fixture.Disk.Corrupt(fixture.TablePaths[0], 40, 1);
        for (var i = 0; i < 3; i++)
        {
            fixture.Batch(new Random(i));
            fixture.Store.RequestFlush();
            fixture.Settle();
        }
        var failure = Assert.IsType<DamagedFileException>(Assert.Single(fixture.Failures));
        Assert.Equal("tables/0000000000000001.table", failure.Path);
    }

    [Fact]
    public void A_named_table_that_is_missing_or_of_another_length_is_refused_and_so_is_a_folder_without_its_manifest()
    {
        using var fixture = WithOneTable();
        var path = Assert.Single(fixture.TablePaths);
        var saved = fixture.Disk.Save();
        var bytes = fixture.Disk.ReadAll(path);

        fixture.Disk.Plant(path, bytes.AsSpan(0, bytes.Length - 1));
        Assert.Contains("the manifest lists", Assert.Throws<DamagedFileException>(() => fixture.Restart()).Message, StringComparison.Ordinal);
        fixture.Disk.Restore(saved);
        Remove(fixture, path);
        Assert.Contains(
            "the file is missing", Assert.Throws<DamagedFileException>(() => fixture.Restart()).Message, StringComparison.Ordinal);
        fixture.Disk.Restore(saved);
        Remove(fixture, "tables/manifest");
        Assert.Contains(
            "the manifest is missing", Assert.Throws<DamagedFileException>(() => fixture.Restart()).Message, StringComparison.Ordinal);
        Assert.Equal([path], fixture.TablePaths);
    }

    [Fact]
    public void Files_of_an_unknown_format_version_are_refused_by_name()
    {
        using var fixture = WithOneTable();
        var saved = fixture.Disk.Save();
        var manifest = fixture.Disk.ReadAll("tables/manifest");
        manifest[8] = 2;
        var body = manifest.AsSpan(0, manifest.Length - 4);
        BinaryPrimitives.WriteUInt32LittleEndian(manifest.AsSpan(body.Length), Crc32C.Compute(body));
        fixture.Disk.Plant("tables/manifest", manifest);
        Assert.Contains("format version 2", Assert.ThrowsAny<DiskException>(() => fixture.Restart()).Message, StringComparison.Ordinal);

        fixture.Disk.Restore(saved);
        var path = fixture.TablePaths[0];
        var table = fixture.Disk.ReadAll(path);
        table[8] = 1;
        BlockChecksum.Seal(table.AsSpan(0, TableHeader.SizeBytes), 0);
        fixture.Disk.Plant(path, table);
        Assert.Contains("format version 1", Assert.ThrowsAny<DiskException>(() => fixture.Restart()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Garbage_and_truncated_tables_from_elsewhere_are_refused()
    {
        using var fixture = WithOneTable();
        var bytes = fixture.Disk.ReadAll(fixture.TablePaths[0]);
        for (var length = 0; length < bytes.Length; length++)
        {
            fixture.Disk.Plant("incoming/a", bytes.AsSpan(0, length));
            Assert.Throws<DamagedFileException>(() => Verify(fixture, "incoming/a"));
        }
        var random = new Random(1);
        for (var i = 0; i < 200; i++)
        {
            var garbage = new byte[random.Next(400)];
            random.NextBytes(garbage);
            if (garbage.Length > TableHeader.SizeBytes && i % 2 == 0)
                TableHeader.Write(garbage);
            fixture.Disk.Plant("incoming/a", garbage);
            Assert.Throws<DamagedFileException>(() => Verify(fixture, "incoming/a"));
        }
    }

    [Fact]
    public void Hostile_tables_with_valid_checksums_are_refused_or_harmless()
    {
        using var fixture = WithOneTable();
        var good = fixture.Disk.ReadAll(fixture.TablePaths[0]);
        var random = new Random(Seeded.Seed(2));
        var refused = 0;
        for (var i = 0; i < 800; i++)
        {
            var table = good.ToArray();
            for (var changes = random.Next(1, 4); changes > 0; changes--)
                table[random.Next(TableHeader.SizeBytes, table.Length)] = (byte)random.Next(256);
            Reseal(table, good);
            fixture.Disk.Plant("incoming/a", table);
            try
            {
                Verify(fixture, "incoming/a");
            }
            catch (DamagedFileException)
            {
                refused++;
            }
        }
        Assert.InRange(refused, 200, 799);
    }

    [Fact]
    public void Installing_an_invalid_table_stops_the_node_and_keeps_the_state()
    {
        using var fixture = WithOneTable();
        fixture.Disk.Plant("incoming/a", [1, 2, 3]);
        fixture.Store.Install(["incoming/a"], TableFixture.At(900), () => Assert.Fail("It was installed."));
        fixture.Settle();
        Assert.IsType<DamagedFileException>(Assert.Single(fixture.Failures));
        fixture.Restart();
        fixture.AssertShown(new Random(1));
    }

    private static TableFixture WithOneTable()
    {
        var fixture = new TableFixture();
        fixture.Open();
        fixture.Batch(new Random(1), puts: 25);
        fixture.FlushAll();
        return fixture;
    }

    private static void Remove(TableFixture fixture, string path) => fixture.Disk.Mount(fixture.Scheduler.StartProcess("administrator")).Delete(path);

    private static void ReadEverything(TableFixture fixture)
    {
        fixture.Restart();
        using var view = fixture.Store.Pin();
        view.TryGet("/registry/pods/000"u8, ulong.MaxValue, out _, out _);
        using var cursor = view.OpenCursor();
        for (var valid = cursor.Seek([], ulong.MaxValue); valid; valid = cursor.Next())
            Assert.True(view.TryGet(cursor.Key, cursor.Version, out _, out _));

        // Lookups do without a damaged filter.
        foreach (var table in view.Tables)
            table.Filter();
    }

    private static void Verify(TableFixture fixture, string path)
    {
        using var verification = TableVerification.Begin(fixture.Files, path);
        for (var steps = 0; verification.Advance() == Work.Unfinished; steps++)
            Assert.True(steps < 1_000);
    }

    /// <summary>Corrects every checksum at the place where the undamaged table has one.</summary>
    private static void Reseal(byte[] table, byte[] good)
    {
        var footerAt = good.Length - TableFooter.SizeBytes;
        var footer = TableFooter.Read(good.AsSpan(footerAt), "good", footerAt);
        List<BlockHandle> blocks = [footer.Newest.Block, footer.Filter];
        if (footer.Older != default)
            blocks.Add(footer.Older.Block);
        for (var next = 0; next < blocks.Count; next++)
        {
            // Blocks of entries are recognised by their ends: everything that the index blocks refer to, down to the lowest level.
            if (blocks[next] == footer.Filter)
                continue;
            var block = Block.Parse(good.AsSpan((int)blocks[next].Offset, blocks[next].LengthBytes).ToArray(), "good", blocks[next].Offset);
            for (var entry = 0; entry < block.Count; entry++)
            {
                var value = block.Value(entry).Span;
                if (value.Length == BlockHandle.SizeBytes && BlockHandle.Read(value) is var handle && IsBlock(good, handle))
                    blocks.Add(handle);
            }
        }
        foreach (var handle in blocks)
            BlockChecksum.Seal(table.AsSpan((int)handle.Offset, handle.LengthBytes), handle.Offset);
        BinaryPrimitives.WriteUInt32LittleEndian(table.AsSpan(footerAt + 60), Crc32C.Compute(table.AsSpan(0, footerAt)));
        BlockChecksum.Seal(table.AsSpan(footerAt), footerAt);
    }

    private static bool IsBlock(byte[] table, BlockHandle handle) =>
        handle.Offset >= TableHeader.SizeBytes && handle.LengthBytes > 0 && handle.Offset <= table.Length - handle.LengthBytes
        && BlockChecksum.IsSealed(table.AsSpan((int)handle.Offset, handle.LengthBytes), handle.Offset);
}
