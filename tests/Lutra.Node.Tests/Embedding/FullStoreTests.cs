using System.Text;

namespace Lutra.Node.Tests.Embedding;

/// <summary>What can be undone in a store that has reached its quota, with the default limits of history.</summary>
public sealed class FullStoreTests : IDisposable
{
    private const int QuotaBytes = 2 << 20;

    private static readonly KeyRange App = KeyRange.Prefix("app/"u8.ToArray());

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-full-").FullName;
    private readonly Random random = new(1);

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData(20_000, 1)]
    [InlineData(0, 100)]
    public async Task A_script_that_fills_the_store_with_new_keys_is_reverted(int valueBytes, int keysAtOnce)
    {
        await using var node = await StartAsync();
        var good = (await node.PutAsync("app/z", Incompressible.Text(30_000))).Revision;
        var before = (await node.GetAsync("app/z"))!.Value.ToArray();
        await node.PutAsync("app/z", "damaged");
        await UntilRefusedAsync(() => node.TransactAsync(new TransactionOperation(
            [], [.. Enumerable.Range(0, keysAtOnce).Select(_ => Put($"app/{random.NextInt64():x}", valueBytes))], [])).AsTask());
        Assert.Equal(0, node.CompactRevision.Value);

        var request = new RevertRequest(App, good);
        for (var page = await node.History.RevertPageAsync(request); page.Next is { } next;)
        {
            // The revert's own deletions make history, which the store may cut before the next page.
            await node.CompactAsync(node.Revision);
            page = await node.History.RevertPageAsync(request with { Page = next });
        }

        Assert.Equal(before, Assert.Single((await node.RangeAsync(new RangeOperation(App))).KeyValues).Value.ToArray());
        var again = await Assert.ThrowsAsync<LutraException>(() => node.History.RevertPageAsync(request).AsTask());
        Assert.Equal(LutraError.Compacted, again.Error);
    }

    [Fact]
    public async Task Overwrites_go_on_beside_a_stalled_reader_and_leave_a_tenth_of_the_quota()
    {
        const int ValueBytes = 20_000;
        await using var node = await StartAsync();
        using var stalled = node.Host.Keyspace.Hold();
        for (var put = 0; put < 2 * QuotaBytes / ValueBytes; put++)
        {
            var revision = (await node.PutAsync(Put("hot", ValueBytes))).Revision.Value;
            if (node.CompactRevision.Value is > 0 and var floor)
                Assert.InRange((revision - floor) * ValueBytes, QuotaBytes / 10, 2 * QuotaBytes);
        }

        Assert.NotNull(node.Host.HistoryCutEarly);
        Assert.Throws<LutraException>(() => stalled.Pin());
    }

    [Fact]
    public async Task A_deletion_of_most_of_the_store_is_undone_after_other_writes_have_filled_it()
    {
        await using var node = await StartAsync();
        for (var key = 0; key < 80; key++)
            await node.PutAsync(Put($"app/{key}", 20_000));
        var deleted = await node.DeleteAsync(new DeleteOperation(App));
        await UntilRefusedAsync(() => node.PutAsync(Put($"other/{random.NextInt64():x}", 20_000)).AsTask());

        var request = new UndoRequest(deleted.Revision);
        while ((await node.History.UndoPageAsync(request)).Next is { } next)
            request = request with { Page = next };
        Assert.Equal(80, (await node.RangeAsync(new RangeOperation(App, CountOnly: true))).Count);
    }

    private static async Task UntilRefusedAsync(Func<Task> write)
    {
        var refusal = await Assert.ThrowsAsync<LutraException>(async () =>
        {
            for (var count = 0; count < 1000; count++)
                await write();
        });
        Assert.Equal(LutraError.NoSpace, refusal.Error);
    }

    private PutOperation Put(string key, int valueBytes)
    {
        var value = new byte[valueBytes];
        random.NextBytes(value);
        return new PutOperation(Encoding.UTF8.GetBytes(key), value);
    }

    private async Task<LutraNode> StartAsync()
    {
        var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Directory = folder,
            QuotaBytes = QuotaBytes,
            SegmentSizeBytes = 4 << 20,
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        await node.WaitUntilReadyAsync();
        return node;
    }
}
