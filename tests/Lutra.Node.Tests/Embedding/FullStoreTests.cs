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

        await node.History.RevertAsync(new RevertRequest(App, good)).CountAsync();
        Assert.Equal(before, Assert.Single((await node.RangeAsync(new RangeOperation(App))).KeyValues).Value.ToArray());
    }

    [Fact]
    public async Task An_interrupted_revert_is_finished_after_a_restart_and_then_frees_the_store()
    {
        RevertRequest request;
        await using (var node = await StartAsync(quotaBytes: 4 << 20))
        {
            request = new RevertRequest(App, (await node.PutAsync("app/z", "good")).Revision);
            await node.PutAsync("app/z", "damaged");
            await UntilRefusedAsync(() => node.PutAsync(Put($"app/{random.NextInt64():x}", 100_000)).AsTask());
            request = request with { Until = node.Revision };
            var first = await node.History.RevertPageAsync(request);
            Assert.NotNull((await node.History.RevertPageAsync(request with { Page = first.Next })).Next);
        }

        await using var restarted = await StartAsync(quotaBytes: 4 << 20);

        // The write waits for any history that can be cut.
        var refusal = await Assert.ThrowsAsync<LutraException>(() => restarted.PutAsync(Put("other", 200_000)).AsTask());
        Assert.Contains("An unfinished undo or revert", refusal.Message, StringComparison.Ordinal);
        await restarted.History.RevertAsync(request).CountAsync();
        Assert.Equal("good", Assert.Single((await restarted.RangeAsync(new RangeOperation(App))).KeyValues).Text());
        await restarted.PutAsync(Put("other", 200_000));
    }

    [Fact]
    public async Task An_undo_that_lacks_room_is_not_advised_to_compact()
    {
        Revision deleted;
        await using (var node = await StartAsync())
        {
            for (var key = 0; key < 50; key++)
                await node.PutAsync(Put($"app/{key}", 20_000));
            deleted = (await node.DeleteAsync(new DeleteOperation(App))).Revision;
        }

        await using var smaller = await StartAsync(quotaBytes: 512 << 10);
        var refusal = await Assert.ThrowsAsync<LutraException>(() => smaller.History.UndoPageAsync(new UndoRequest(deleted)).AsTask());
        Assert.Contains("Nothing was changed. Raise the quota to resume writes. Do not compact", refusal.Message, StringComparison.Ordinal);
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

    private async Task<LutraNode> StartAsync(int quotaBytes = QuotaBytes)
    {
        var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Directory = folder,
            QuotaBytes = quotaBytes,
            SegmentSizeBytes = 4 << 20,
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        await node.WaitUntilReadyAsync();
        return node;
    }
}
