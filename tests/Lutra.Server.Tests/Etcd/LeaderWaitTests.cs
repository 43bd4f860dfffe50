using Lutra.Protocol.Etcd;
using Lutra.Server.Calls;
using Lutra.Server.Etcd.Grpc;

namespace Lutra.Server.Tests.Etcd;

public sealed class LeaderWaitTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task A_call_waits_during_an_election()
    {
        Queue<int> millis = new([1, 500, 999, 0]);
        await LeaderWait.WaitAsync(
            () => TimeSpan.FromMilliseconds(millis.Dequeue()), Patience, () => new GrpcException(EtcdErrors.NoLeader),
            TestContext.Current.CancellationToken);
        Assert.Empty(millis);
    }

    [Fact]
    public async Task A_call_is_refused_after_an_election_timeout_without_a_leader()
    {
        Queue<int> millis = new([999, 1000, 0]);
        var refused = await Assert.ThrowsAsync<GrpcException>(() => LeaderWait.WaitAsync(
            () => TimeSpan.FromMilliseconds(millis.Dequeue()), Patience, () => new GrpcException(EtcdErrors.NoLeader),
            TestContext.Current.CancellationToken).AsTask());
        Assert.Equal((GrpcStatusCode.Unavailable, "etcdserver: no leader", 1), (refused.Code, refused.Message, millis.Count));
    }
}
