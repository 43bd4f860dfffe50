namespace Lutra.Extensions.Tests.Locks;

public sealed class LockStatusTests
{
    [Fact]
    public async Task The_status_lists_the_holder_and_the_waiters_in_order_and_no_other_keys()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await node.PutAsync("door/colour", "green");
        Assert.Null((await node.Locks.StatusAsync("door")).Holder);

        await using var held = await node.Locks.AcquireAsync("door");
        using var leaving = new CancellationTokenSource();
        string[] names = ["cy", "ann", "bob"];
        List<Task> waiting = [];
        foreach (var name in names)
        {
            waiting.Add(node.Elections.CampaignAsync("door", name, null, leaving.Token).AsTask());
            await Poll.UntilAsync(async () => (await node.Locks.StatusAsync("door")).Waiters.Count == waiting.Count);
        }

        var status = await node.Locks.StatusAsync("door");
        Assert.Equal(held.FencingToken, status.Holder?.CreateRevision.Value);
        Assert.Equal(names, status.Waiters.Select(waiter => waiter.Text()));
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
    }
}
