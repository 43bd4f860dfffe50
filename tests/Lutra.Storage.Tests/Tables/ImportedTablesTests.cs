using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tests.Tables;

public sealed class ImportedTablesTests
{
    [Fact]
    public void An_import_writes_small_tables_and_keeps_the_versions_of_a_key_together()
    {
        using var fixture = new TableFixture();
        var (files, process, rule) = (fixture.Files, fixture.Process, new TableFixture.KeepEverything());
        var options = new TableOptions(BlockBytes: 200, TableBytes: 1000) { InlineValueBytesMax = 100 };
        (byte[] Key, ulong Version, byte[] Value)[] entries =
        [
            .. Enumerable.Range(0, 600).Select(at => (new[] { (byte)(at / 3) }, (ulong)(3 - (at % 3)), new byte[at % 200])),
        ];
        using (var import = TableImport.Begin(files, entries.Length, options, rule))
        {
            foreach (var (key, version, value) in entries)
                import.Add(key, version, value);
            import.Finish(TableFixture.At(3));
        }

        using var store = TableStore.Open(files, process, options, rule, new TableEvents(_ => { }, () => { }, _ => { }, _ => { }));
        using var view = store.Pin();
        Assert.All(ManifestFile.Read(files).Tables, table => Assert.InRange(table.LengthBytes, 1, store.Sizes.TableBytes / 8));
        Assert.Single(view.Runs);
        foreach (var (key, version, value) in entries)
        {
            Assert.True(view.TryGet(key, version, out _, out var found));
            Assert.Equal(value, found.ToArray());
        }
    }
}
