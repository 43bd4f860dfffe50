using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tests.Tables;

public sealed class FooterSalvageTests
{
    [Theory]
    [InlineData(2, 30)]
    [InlineData(40, 3)]
    public void A_truncated_table_yields_the_root_of_its_newest_versions_or_none(int keys, int versionsMax)
    {
        using var fixture = new TableFixture();
        fixture.Open();
        for (var versions = 1; versions <= versionsMax; versions++)
        {
            var writer = new TableWriter(blockBytes: 128, keys);
            for (var entry = 0; entry < keys * versions; entry++)
                writer.Append([1, (byte)(entry / versions)], (ulong)(versions - (entry % versions)), "value"u8);
            var record = ManifestTable.From(100, writer.Finish());
            var root = RootOf(record, writer.Pending.Span);
            for (var length = writer.Pending.Length - 1; length > 0; length -= 50)
            {
                var hasRoot = length >= root.Block.Offset + root.Block.LengthBytes;
                Assert.Equal(hasRoot ? root : new TreeRoot(default, 1), RootOf(record, writer.Pending.Span[..length]));
            }
        }

        TreeRoot RootOf(ManifestTable record, ReadOnlySpan<byte> bytes)
        {
            fixture.Disk.Plant(record.Path, bytes);
            var table = Table.Salvage(fixture.Files, record, new BlockCache(0));
            table.Release();
            return table.Footer.Newest;
        }
    }
}
