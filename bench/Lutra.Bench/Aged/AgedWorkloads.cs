using System.Text;

namespace Lutra.Bench.Aged;

/// <summary>Workloads that keep few keys and leave much history. They use only etcd's API.</summary>
internal sealed class AgedWorkloads(ILutraClient client)
{
    private const int Services = 20;

    // Below etcd's limit of 128 operations in a transaction.
    private const int BatchKeys = 100;

    private static readonly byte[] Value = new byte[64];

    private readonly Random random = new(1);
    private long nextItem;

    /// <summary>Leaves this many deleted keys under each prefix, and a tenth as many versions of the hot key.</summary>
    public async Task AgeAsync(int deleted)
    {
        var names = Enumerable.Range(0, deleted).SelectMany(_ => new[] { RandomKey("lock"), RandomKey("services"), NextItem() });
        await Parallel.ForEachAsync(names.Chunk(BatchKeys), new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (keys, token) =>
        {
            await client.TransactAsync(new([], [.. keys.Select(key => new PutOperation(key, Value))], []), default, token);
            await client.TransactAsync(new([], [.. keys.Select(key => new DeleteOperation(KeyRange.Single(key)))], []), default, token);
        });
        await Parallel.ForAsync(0, deleted / 10, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (_, _) => await PutHotAsync());
        for (var service = 0; service < Services; service++)
            await client.PutAsync(new PutOperation(RandomKey("services"), Value));
    }

    public async Task UseLockAsync() => await (await client.Locks.AcquireAsync("lock")).DisposeAsync();

    public async Task UseQueueAsync()
    {
        await client.PutAsync(new PutOperation(NextItem(), Value));
        var head = await client.RangeAsync(new RangeOperation(KeyRange.Prefix("queue/"u8.ToArray()), Limit: 1));
        await client.DeleteAsync(new DeleteOperation(KeyRange.Single(head.KeyValues.Single().Key)));
    }

    public async Task ListServicesAsync()
    {
        var found = await client.RangeAsync(new RangeOperation(KeyRange.Prefix("services/"u8.ToArray())));
        if (found.KeyValues.Length != Services)
            throw new InvalidOperationException($"The registry lists {found.KeyValues.Length} services instead of {Services}.");
    }

    public async Task JoinAndLeaveAsync()
    {
        var key = RandomKey("services");
        await client.PutAsync(new PutOperation(key, Value));
        await client.DeleteAsync(new DeleteOperation(KeyRange.Single(key)));
    }

    public async Task UseHotKeyAsync()
    {
        await PutHotAsync();
        await client.GetAsync("hot");
    }

    private ValueTask<PutResult> PutHotAsync() => client.PutAsync(new PutOperation("hot"u8.ToArray(), Value));

    private byte[] RandomKey(string folder) => Encoding.ASCII.GetBytes($"{folder}/{random.NextInt64():x}");

    private byte[] NextItem() => Encoding.ASCII.GetBytes($"queue/{nextItem++:d12}");
}
