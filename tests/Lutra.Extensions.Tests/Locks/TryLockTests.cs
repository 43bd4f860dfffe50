using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.Locks;

public sealed class TryLockTests(RunningStore store)
{
    private readonly string name = $"locks/{Guid.NewGuid()}";

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_caller_that_has_given_up_keeps_nobody_from_a_free_lock(int timeoutMillis)
    {
        HeldLock? holder = null;
        HeldLock? next = null;
        await using var slow = new Interrupted(store.Node)
        {
            BeforeTransaction = async _ => holder ??= await store.Node.Locks.AcquireAsync(name),
            BeforeRevoke = async () =>
            {
                await holder!.DisposeAsync();
                next = await store.Node.Locks.TryAcquireAsync(name);
            },
        };
        Assert.Null(await slow.Locks.TryAcquireAsync(name, TimeSpan.FromMilliseconds(timeoutMillis)));
        Assert.NotNull(next);
        await next.DisposeAsync();
    }

    [Fact]
    public async Task A_caller_that_is_about_to_give_up_takes_the_lock_that_has_become_free()
    {
        var holder = await store.Node.Locks.AcquireAsync(name);
        await using var slow = new Interrupted(store.Node) { BeforeTransaction = number => number == 2 ? holder.DisposeAsync() : default };
        await using var held = await slow.Locks.TryAcquireAsync(name, TimeSpan.FromMilliseconds(1));
        Assert.NotNull(held);
        Assert.Equal(held.FencingToken, (await store.Node.Elections.LeaderAsync(name))!.CreateRevision.Value);
    }

    private sealed class Interrupted(ILutraClient inner) : OlderClient(inner)
    {
        private int transactions;

        public required Func<int, ValueTask> BeforeTransaction { get; init; }

        public Func<ValueTask> BeforeRevoke { get; init; } = () => default;

        public override async ValueTask<TransactionResult> TransactAsync(
            TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
        {
            await BeforeTransaction(++transactions);
            return await base.TransactAsync(transaction, options, cancellationToken);
        }

        public override async ValueTask<RevokeLeaseResult> RevokeLeaseAsync(long lease, CancellationToken cancellationToken = default)
        {
            await BeforeRevoke();
            return await base.RevokeLeaseAsync(lease, cancellationToken);
        }
    }
}
