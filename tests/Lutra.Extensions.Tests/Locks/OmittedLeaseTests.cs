using System.Collections.Immutable;
using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.Locks;

namespace Lutra.Extensions.Tests.Locks;

/// <summary>Locks on a store that omits leases from keys-only ranges, as etcd 3.7 does.</summary>
public sealed class OmittedLeaseTests(RunningStore store)
{
    [Fact]
    public async Task A_lock_waits_for_its_holder_but_not_for_data_that_is_named_like_an_entry()
    {
        var name = $"locks/{Guid.NewGuid()}";
        await using var client = new WithoutLeases(store.Node);
        for (var number = 1; number <= 30; number++)
            await store.Node.PutAsync($"{name}/{number}", "data");
        var holder = await client.Locks.AcquireAsync(name);
        Assert.Null(await client.Locks.TryAcquireAsync(name));
        Assert.Null(await client.Locks.TryAcquireAsync(name, TimeSpan.FromMilliseconds(1)));

        var waiting = client.Locks.AcquireAsync(name).AsTask();
        await holder.DisposeAsync();
        await using var next = await waiting;
        Assert.True(next.FencingToken > holder.FencingToken);
    }

    [Fact]
    public async Task Data_that_is_named_like_entries_does_not_stay_in_memory()
    {
        var name = $"locks/{Guid.NewGuid()}";
        for (var number = 1; number <= 1200; number++)
            await store.Node.PutAsync($"{name}/{number}", "data");
        await using var client = new CountsRetainedKeys(store.Node);
        Assert.Null((await new LockQueue(client, name).FirstAsync(keysOnly: false, default)).Holder);
        Assert.InRange(client.RetainedPages, 0, 1);
    }

    /// <summary>Counts the pages of which a key is still reachable when the last one is read, without the first read of the queue.</summary>
    private sealed class CountsRetainedKeys(ILutraClient inner) : OlderClient(inner)
    {
        private readonly List<WeakReference> firstKeys = [];

        public int RetainedPages { get; private set; }

        public override async ValueTask<RangeResult> RangeAsync(
            RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default)
        {
            GC.Collect();
            RetainedPages = firstKeys.Skip(1).Count(key => key.IsAlive);
            var found = await base.RangeAsync(range, options, cancellationToken);
            ImmutableArray<KeyValue> copies = [.. found.KeyValues.Select(key => key with { })];
            firstKeys.Add(new WeakReference(copies[0]));
            return new RangeResult(found.Revision, copies, found.Count, found.More);
        }
    }

    private sealed class WithoutLeases(ILutraClient inner) : OlderClient(inner)
    {
        public override async ValueTask<RangeResult> RangeAsync(
            RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default)
        {
            var found = await base.RangeAsync(range, options, cancellationToken);
            return range.KeysOnly ? found with { KeyValues = [.. found.KeyValues.Select(key => key with { Lease = 0 })] } : found;
        }
    }
}
