using Lutra.Recipes.Transactions;

namespace Lutra.Settings.Copies;

/// <summary>A write of an import.</summary>
/// <param name="Revision">The revision that the key must still have; 0 if it must not exist.</param>
/// <param name="Value">Null deletes the key.</param>
/// <param name="Ttl">Its time to live in seconds; 0: it does not expire.</param>
internal sealed record ImportedKey(byte[] Key, long Revision, byte[]? Value = null, long Ttl = 0)
{
    public static ImportedKey Of(ImportLine line, long revision) =>
        new(line.Put.Key.ToArray(), revision, line.Put.Value.ToArray(), line.TtlSeconds ?? 0);

    /// <summary>Lets the store check the permissions for a batch, in a request that writes nothing.</summary>
    /// <exception cref="LutraException">The store would refuse the batch.</exception>
    public static async Task CheckPermissionsAsync(ILutraClient store, IReadOnlyList<ImportedKey> keys, CancellationToken cancellationToken)
    {
        var never = new Compare(KeyRange.Single(keys[0].Key), CompareTarget.Version, CompareResult.Less);
        await AtomicWrite.TryAsync(store, [never], [.. keys.Select(key => new PutOperation(key.Key, default))], cancellationToken);
    }

    /// <summary>Lets the store check the size of a put, in a request that writes nothing.</summary>
    public static async Task CheckSizeAsync(ILutraClient store, PutOperation put, CancellationToken cancellationToken)
    {
        // A transaction is a little larger than its put.
        const int FrameBytes = 32;
        var shortened = put with { Value = put.Value[Math.Min(FrameBytes, put.Value.Length)..] };
        await store.TransactAsync(new TransactionOperation([], [], [shortened]), default, cancellationToken);
    }

    /// <summary>Writes a batch as one revision. Each expiring key gets a lease of its own, which its owner may renew or revoke.</summary>
    /// <returns>Null, with nothing written, if one of the keys has changed.</returns>
    public static async Task<Revision?> TryWriteAsync(
        ILutraClient store, IReadOnlyList<ImportedKey> keys, CancellationToken cancellationToken)
    {
        List<Operation> writes = [];
        foreach (var some in keys.Chunk(LeaseCalls.AtOnce))
            writes.AddRange(await Task.WhenAll(some.Select(key => key.PrepareAsync(store, cancellationToken))));
        try
        {
            var guards = keys.Select(key => AtomicWrite.IsAt(key.Key, key.Revision));
            return await AtomicWrite.TryAsync(store, [.. guards], [.. writes], cancellationToken);
        }
        catch (LutraException refused) when (refused.Error == LutraError.TooLarge && writes is [PutOperation put])
        {
            // The largest values leave no room in the request for a compare.
            var stored = await store.RangeAsync(new RangeOperation(KeyRange.Single(put.Key), KeysOnly: true), default, cancellationToken);
            return (stored.KeyValues.FirstOrDefault()?.ModRevision.Value ?? 0) == keys[0].Revision
                ? (await store.PutAsync(put, default, cancellationToken)).Revision
                : null;
        }
    }

    private async Task<Operation> PrepareAsync(ILutraClient store, CancellationToken cancellationToken) => Value is null
        ? new DeleteOperation(KeyRange.Single(Key))
        : new PutOperation(Key, Value, Ttl > 0 ? (await store.GrantLeaseAsync(Ttl, lease: 0, cancellationToken)).Lease : 0);
}
