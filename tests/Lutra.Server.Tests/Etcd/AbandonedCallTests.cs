using Google.Protobuf;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

public sealed class AbandonedCallTests(EtcdNode node) : IClassFixture<EtcdNode>
{
    [Theory]
    [InlineData("hash")]
    [InlineData("snapshot")]
    [InlineData("range")]
    [InlineData("compare")]
    [InlineData("deletion")]
    public async Task A_call_that_waits_for_its_turn_ends_with_its_client(string work)
    {
        var prefix = node.Name();
        await Task.WhenAll(Enumerable.Range(0, 600).Select(number => node.PutAsync($"{prefix}{number}", "x")));
        var (key, end) = (EtcdNode.Bytes(prefix), EtcdNode.End(prefix));
        var (method, request) = work switch
        {
            "hash" => ("Maintenance/HashKV", (IMessage)new V3.HashKVRequest()),
            "snapshot" => ("Maintenance/Snapshot", new V3.SnapshotRequest()),
            "range" => ("KV/Range", new V3.RangeRequest { Key = key, RangeEnd = end }),
            "compare" => ("KV/Txn", new V3.TxnRequest { Compare = { new V3.Compare { Key = key, RangeEnd = end, Version = 1 } } }),
            _ => ("KV/DeleteRange", new V3.DeleteRangeRequest { Key = key, RangeEnd = end }),
        };
        var accounts = node.Node.Clients;
        var slices = work is "hash" or "snapshot" ? accounts.Maintenance : accounts.Slices;
        var taken = await Task.WhenAll(
            Enumerable.Range(0, Environment.ProcessorCount).Select(_ => slices.TurnAsync(accounts.Embedded, default).AsTask()));
        try
        {
            Task call;
            using (var client = new GrpcClient(node.Served.Address))
            {
                call = client.TryAsync($"/etcdserverpb.{method}", request);
                await UntilWaitingAsync(1);
            }

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
            await UntilWaitingAsync(0);
        }
        finally
        {
            Array.ForEach(taken, turn => turn.Dispose());
        }

        Task UntilWaitingAsync(int calls) => Poll.UntilAsync(() => accounts.All.Sum(client => client.Turns) == taken.Length + calls);
    }
}
