using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.Locks;

public sealed class DistributedLockTests(RunningStore store)
{
    [Fact]
    public async Task The_handle_tells_that_the_lock_was_lost()
    {
        var locks = new LutraDistributedLockProvider(store.Node, new HoldOptions { TimeToLive = TimeSpan.FromHours(1) });
        var handle = await locks.CreateLock("locks/lost").AcquireAsync();
        var lost = new TaskCompletionSource();
        var token = handle.HandleLostToken;
        Assert.True(token.CanBeCanceled);
        await using var registration = token.Register(lost.SetResult);
        await store.Node.RevokeLeaseAsync((await store.Node.RangeAsync(Do.GetPrefix("locks/lost/"))).KeyValues[0].Lease);
        await lost.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await handle.DisposeAsync();
        Assert.Throws<ObjectDisposedException>(() => handle.HandleLostToken);
    }

    [Fact]
    public async Task A_callback_that_throws_does_not_keep_the_lock()
    {
        var held = await store.Node.Locks.AcquireAsync("locks/throwing");
        held.Lost.Register(() => throw new InvalidOperationException());
        await held.DisposeAsync();
        Assert.True(held.Lost.IsCancellationRequested);
        Assert.Empty((await store.Node.RangeAsync(Do.GetPrefix("locks/throwing/"))).KeyValues);
    }

    [Fact]
    public async Task A_leader_whose_key_is_overwritten_is_told_and_can_resign_from_the_callback()
    {
        var leadership = await store.Node.Elections.CampaignAsync("leaders/overwritten", "ann", new() { TimeToLive = TimeSpan.FromHours(1) });
        var resigned = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        leadership.Lost.Register(() => resigned.SetResult(leadership.DisposeAsync().AsTask().Wait(TimeSpan.FromMinutes(1))));
        await store.Node.PutAsync(new PutOperation((await store.Node.Elections.LeaderAsync("leaders/overwritten"))!.Key, default));
        Assert.True(await resigned.Task.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Theory]
    [InlineData(LutraError.OutcomeUnknown)]
    [InlineData(LutraError.Unavailable)]
    [InlineData(LutraError.Overloaded)]
    public async Task A_release_that_fails_is_retried(LutraError error)
    {
        var held = await new FailingRevocations(store.Node, error).Locks.AcquireAsync($"locks/{error}", new() { TimeToLive = TimeSpan.FromHours(1) });
        await held.DisposeAsync();
        await using var next = await store.Node.Locks.TryAcquireAsync($"locks/{error}", TimeSpan.FromSeconds(20));
        Assert.NotNull(next);
    }

    private sealed class FailingRevocations(ILutraClient store, LutraError error) : OlderClient(store)
    {
        private int attempts;

        public override ValueTask<RevokeLeaseResult> RevokeLeaseAsync(long lease, CancellationToken cancellationToken = default) =>
            ++attempts <= 2 ? throw new LutraException(error, "The leader changed.") : base.RevokeLeaseAsync(lease, cancellationToken);
    }
}
