using Lutra.Node.Api.Calls;

namespace Lutra.Node.Tests.Embedding;

public sealed class SpaceWaitTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-space-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task A_range_deletion_passes_a_full_window_while_a_put_waits_for_space()
    {
        await using var node = await LutraNode.StartAsync(
            new LutraNodeOptions { Directory = folder, QuotaBytes = 1 << 20, SegmentSizeBytes = 4 << 20, RequestTimeoutMillis = 120_000 });
        await node.WaitUntilReadyAsync();
        var value = Incompressible.Text(700_000);
        await node.PutAsync("old/1", value);
        using var reader = node.Host.Keyspace.Hold();
        await using var progress = new Timer(_ => reader.Touch(), null, dueTime: 0, period: 50);

        // The quota is measured at each tick, so it may miss a put that was being applied then.
        Task waiting = Task.CompletedTask;
        for (var tries = 0; tries < 20 && waiting.IsCompletedSuccessfully; tries++)
        {
            await node.CompactAsync((await node.PutAsync("old/1", "small")).Revision);
            waiting = node.PutAsync("old/1", value).AsTask();
            while (!node.Host.Writes.AwaitsSpace && !waiting.IsCompleted)
                await Task.Yield();
        }

        Assert.False(waiting.IsCompleted, waiting.Exception?.Message);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        var client = node.Clients.Open("client");
        using var window = await client.ReserveWriteAsync(node.Clients.Writes.Pool.CapacityBytes, timeout.Token);
        while (client.ReserveWriteAsync(256, timeout.Token).AsTask().IsCompletedSuccessfully)
        {
            // Fills the part of the window that is kept for small writes.
        }

        var deletion = new OperationRequest(new DeleteOperation(KeyRange.All), client);
        var deleted = await OperationRunner.WriteAsync(node.Host, default, deletion, timeout.Token);

        Assert.Equal((1, false), ((int)Assert.IsType<DeleteResult>(deleted).Deleted, waiting.IsCompleted));
        await timeout.CancelAsync();
        reader.Dispose();
        await waiting;
    }
}
