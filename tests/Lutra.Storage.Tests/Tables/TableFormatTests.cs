using System.Text;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tests.Tables;

public sealed class TableFormatTests
{
    [Fact]
    public void The_bytes_of_a_table_are_fixed()
    {
        var writer = new TableWriter(blockBytes: 64, keyCountMax: 3);
        writer.Append("a"u8, 2, "new"u8);
        writer.Append("a"u8, 1, "old"u8);
        writer.Append("b"u8, 7, []);
        var summary = writer.Finish();
        Assert.Equal(
            "4C7574726154626C05000000F05C590B01000000030000000200000000000000616E657700000000010000009FE81B2E0100000000000000" +
            "07000000000000006200000000010000005CCF84F3010000000C000000020000000000000061100000000000000020000080010000000C00" +
            "000007000000000000006230000000000000001D000080000000001D0000000200000097DCAD6F0100000003000000010000000000000061" +
            "6F6C640000000001000000995AF408010000000C0000000100000000000000619700000000000000200000800000000001000000749A90D9" +
            "0004000080000000008000000010000000100000000002000000000000000000004000000000000000080001000000000000002000000000" +
            "002000000400000000A7FF41030000000000000002000000000000004D000000000000004A00000001000000B70000000000000029000000" +
            "01000000E00000000000000044000000EEAF83EDF137246C",
            Convert.ToHexString(writer.Pending.Span));
        Assert.Equal(summary.LengthBytes, writer.Pending.Length);
    }

    [Fact]
    public void A_large_value_is_marked_in_its_index_entry()
    {
        var writer = new TableWriter(Block.SharedBytesMax, keyCountMax: 2);
        writer.Append("a"u8, 1, new byte[2048]);
        writer.Append("b"u8, 1, new byte[2049]);
        writer.Finish();
        var table = Convert.ToHexString(writer.Pending.Span);
        Assert.StartsWith("4C7574726154626C05000000", table, StringComparison.Ordinal);
        Assert.Contains(
            "010000000C000000010000000000000061" + "1000000000000000" + "1D080080" +
            "0100000030000000010000000000000062" + "2D08000000000000" + "1E080080" + new string('0', 72),
            table, StringComparison.Ordinal);
    }

    [Fact]
    public void A_reference_stands_in_place_of_a_blob()
    {
        using var fixture = new TableFixture(options: TableFixture.WithBlobs with { InlineValueBytesMax = 5 });
        fixture.Open();
        fixture.Put("a"u8.ToArray(), "short"u8.ToArray());
        fixture.Put("b"u8.ToArray(), [.. Enumerable.Repeat((byte)0x77, 37)]);
        fixture.Publish();
        fixture.FlushAll();
        var (blobs, table) = (fixture.Disk.ReadAll(fixture.TablePaths[0]), fixture.Disk.ReadAll(fixture.TablePaths[1]));
        Assert.Equal("4C75747261426C6204000000", Convert.ToHexString(blobs, 0, 12));
        Assert.Equal(
            "09000000" + "25000000" + "0100000000000000" + "000000000000000162" + new string('7', 74) + "00000000" + "01000000",
            Convert.ToHexString(blobs, 16, 70));
        Assert.Equal("4C7574726154626C05000000", Convert.ToHexString(table, 0, 12));
        Assert.Equal("01000000" + "05000000" + "0100000000000000" + "61" + "73686F7274", Convert.ToHexString(table, 16, 22));
        Assert.Equal(
            "01000000" + "30000080" + "0100000000000000" + "62" + "0100000000000000" + "25000000" + new string('7', 72),
            Convert.ToHexString(table, 50, 65));
    }

    [Fact]
    public void The_bytes_of_a_manifest_are_fixed()
    {
        var table = new ManifestTable(3, 400, 0x01020304, "a"u8.ToArray(), "bc"u8.ToArray());
        var bytes = new Manifest(new(new(9), new(2)), 4, [table]).ToBytes();
        Assert.Equal(
            "4C757472614D616E010000000100000009000000000000000200000000000000040000000000000003000000000000009001000000000000" +
            "04030201010000006102000000626372EA536C",
            Convert.ToHexString(bytes));
        var read = Manifest.Parse(bytes, "manifest");
        Assert.Equal((9ul, 2ul, 4ul), (read.Applied.Index.Value, read.Applied.Term.Value, read.NextNumber));
        var same = Assert.Single(read.Tables);
        Assert.Equal((3ul, 400L, 0x01020304u), (same.Number, same.LengthBytes, same.Checksum));
        Assert.Equal("a-bc", $"{Encoding.UTF8.GetString(same.SmallestKey.Span)}-{Encoding.UTF8.GetString(same.LargestKey.Span)}");
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("a", 0x573FBC76725F2A4FUL)]
    [InlineData("/registry/pods/default/web-0", 0xEE7743437F093174UL)]
    public void The_hash_of_a_key_never_changes(string key, ulong expected) => Assert.Equal(expected, KeyHash.Of(Encoding.UTF8.GetBytes(key)));

    [Fact]
    public void A_filter_accepts_its_own_keys_and_rejects_most_others()
    {
        const int Keys = 20_000;
        var filter = TableFilter.For(Keys);
        for (var i = 0; i < Keys; i++)
            filter.Add(KeyHash.Of(Encoding.UTF8.GetBytes($"/registry/pods/{i}")));
        var read = TableFilter.Parse(filter.Finish(77).ToArray(), "filter", 77);
        var passed = 0;
        for (var i = 0; i < Keys; i++)
        {
            Assert.True(read.MayContain(KeyHash.Of(Encoding.UTF8.GetBytes($"/registry/pods/{i}"))));
            passed += read.MayContain(KeyHash.Of(Encoding.UTF8.GetBytes($"/registry/nodes/{i}"))) ? 1 : 0;
        }
        Assert.True(passed < Keys / 40, $"{passed} of {Keys}");
    }

    [Theory]
    [InlineData(10, 2_000)]
    [InlineData(3_000, 400)]
    public void A_multi_level_index_finds_every_entry(int keyBytes, int keys)
    {
        // Blocks of 64 bytes: two index entries each, so the tree is as deep as it can be.
        using var fixture = new TableFixture(options: new TableOptions(MemtableBytes: 100_000_000, BlockBytes: 64));
        fixture.Open();
        var random = new Random(1);
        for (var i = 0; i < keys; i++)
        {
            var key = new byte[keyBytes];
            random.NextBytes(key);
            fixture.Put(key, [(byte)i]);
        }
        fixture.Publish();
        fixture.FlushAll();
        fixture.Restart();
        fixture.AssertShown(random);
    }
}
