using Lutra.Keyspace.Model;
using Lutra.Node.Api.Results;

namespace Lutra.Server.Tests.Etcd;

public sealed class MaintenanceSliceTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    [Fact]
    public async Task Slices_that_wait_for_the_disk_take_neither_the_threads_nor_the_turns_of_requests()
    {
        await node.PutAsync(node.Name(), "x");
        var client = node.Node.Clients.Embedded;
        using var disk = new ManualResetEventSlim();
        Task<bool>[] slices =
            [.. Enumerable.Range(0, Environment.ProcessorCount).Select(_ => client.RunMaintenanceAsync(Wait, default).AsTask())];
        var usage = UsageRequest.RunAsync(node.Node.Host, node.Node.Auth, Caller.Inside, client, default, 10, default).AsTask();
        try
        {
            Assert.False(client.Accounts.Slices.IsFull);
            Assert.NotEmpty((await node.Node.RangeAsync(new RangeOperation(KeyRange.All))).KeyValues);
            Assert.False(usage.IsCompleted);
        }
        finally
        {
            disk.Set();
        }

        Assert.DoesNotContain(true, await Task.WhenAll(slices));
        Assert.NotEmpty((await usage).Entries);

        bool Wait()
        {
            disk.Wait();
            return Thread.CurrentThread.IsThreadPoolThread;
        }
    }
}
