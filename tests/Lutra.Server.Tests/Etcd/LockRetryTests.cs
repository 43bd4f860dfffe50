using System.Text;
using Lutra.Server.Auth;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Locks;

namespace Lutra.Server.Tests.Etcd;

/// <summary>
/// Several calls with one lease, as when a client repeats on another node a call that hangs. Somebody else holds the lock.
/// </summary>
public sealed class LockRetryTests(EtcdNode node) : IClassFixture<EtcdNode>, IAsyncLifetime
{
    private readonly Authenticator authenticator = new(new AuthOptions());
    private readonly byte[] name = Encoding.UTF8.GetBytes(node.Name());
    private readonly CancellationTokenSource end = new();
    private long holder;
    private long lease;

    public async ValueTask InitializeAsync()
    {
        holder = (await node.Node.GrantLeaseAsync(600)).Lease;
        lease = (await node.Node.GrantLeaseAsync(600)).Lease;
        await Call(holder).JoinAsync(default);
    }

    public ValueTask DisposeAsync()
    {
        authenticator.Dispose();
        end.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task An_abandoned_call_leaves_the_key_of_a_newer_one()
    {
        var (abandoned, repeated) = (Call(lease, end.Token), Call(lease));
        var stalled = await abandoned.JoinAsync(default);
        var entry = await repeated.JoinAsync(default);
        Assert.Equal(stalled.Revision, entry.Revision);

        await AbandonAsync(abandoned, stalled);
        await node.Node.RevokeLeaseAsync(holder);
        await repeated.WaitAsync(entry, "expired");
        Assert.Equal(stalled.Revision, await PlaceAsync());
    }

    [Fact]
    public async Task A_call_that_arrives_after_its_repetition_leaves_the_key_to_it()
    {
        var repeated = Call(lease);
        var entry = await repeated.JoinAsync(default);
        var late = Call(lease, end.Token);
        var leaving = AbandonAsync(late, await late.JoinAsync(default));

        // The abandoned call is given many chances to remove the key, and ends once another call writes it.
        for (var writes = 0; writes < 20; writes++)
            await node.Node.PutAsync(node.Name(), "");
        Assert.Equal(entry.Revision, await PlaceAsync());
        await Call(lease).JoinAsync(default);
        await leaving;
        await node.Node.RevokeLeaseAsync(holder);
        await repeated.WaitAsync(entry, "expired");
    }

    [Fact]
    public async Task A_call_that_joined_later_cannot_remove_the_key_once_the_lock_is_granted()
    {
        var waiting = Call(lease);
        var entry = await waiting.JoinAsync(default);
        var late = Call(lease, end.Token);
        var stalled = await late.JoinAsync(default);
        await node.Node.RevokeLeaseAsync(holder);
        await waiting.WaitAsync(entry, "expired");

        await AbandonAsync(late, stalled);
        Assert.Equal(entry.Revision, await PlaceAsync());
    }

    [Fact]
    public async Task A_waiter_that_gives_up_leaves_the_queue()
    {
        var call = Call(lease, end.Token);
        await AbandonAsync(call, await call.JoinAsync(default));
        Assert.Null(await PlaceAsync());
    }

    [Fact]
    public async Task A_waiter_that_gives_up_loses_its_turn_although_it_had_repeated_its_call()
    {
        await Call(lease).JoinAsync(default);
        var repeated = Call(lease, end.Token);
        var leaving = AbandonAsync(repeated, await repeated.JoinAsync(default));
        await node.Node.RevokeLeaseAsync(holder);
        await leaving;
        Assert.Null(await PlaceAsync());
    }

    [Fact]
    public async Task A_waiter_keeps_its_place_when_its_node_shuts_down()
    {
        var call = Call(lease, stopping: end.Token);
        var entry = await call.JoinAsync(default);
        var waiting = call.WaitAsync(entry, "expired").AsTask();
        await end.CancelAsync();
        await Assert.ThrowsAsync<GrpcException>(() => waiting);
        Assert.Equal(entry.Revision, await PlaceAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_that_is_cancelled_while_it_joins_removes_only_a_key_that_it_created(bool wasOvertaken)
    {
        await node.Node.RevokeLeaseAsync(holder);
        var newer = wasOvertaken ? await Call(lease).JoinAsync(default) : null;

        // The loop proposes nothing until the call has been cancelled.
        using var cancelled = new ManualResetEventSlim();
        var isBlocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var blocked = node.Node.Host.Ask((_, _) => isBlocked.TrySetResult() && cancelled.Wait(TimeSpan.FromMinutes(1)), default);
        await isBlocked.Task;
        var joining = Call(lease, end.Token).JoinAsync(default).AsTask();
        await end.CancelAsync();
        cancelled.Set();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => joining);
        Assert.True(await blocked);
        Assert.Equal(newer?.Revision, await PlaceAsync());
    }

    private LockQueue Call(long leaseOfCall, CancellationToken cancellation = default, CancellationToken stopping = default)
    {
        var api = new EtcdApi(node.Node, authenticator, new EtcdFaceOptions(), hasTls: false, stopping);
        var call = new EtcdCall(
            api, node.Node, node.Node.Clients.Embedded, static _ => null, certificate: null, reply: null!, cancellation);
        return new LockQueue(call, name, leaseOfCall);
    }

    private async Task AbandonAsync(LockQueue call, LockEntry entry)
    {
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.WaitAsync(entry, "expired").AsTask());
    }

    private async Task<Revision?> PlaceAsync() =>
        (await node.Node.RangeAsync(new RangeOperation(KeyRange.Single(Call(lease).Key)))).KeyValues.SingleOrDefault()?.CreateRevision;
}
