using Lutra.Abstractions.Keys;
using Lutra.Settings.Documents;

namespace Lutra.Settings.Copies;

/// <summary>
/// Turns keys into the lines of an export. Every export uses it, so that a store, its backup and the console give the same file.
/// </summary>
/// <param name="findTtlSeconds">The time that was granted to a lease, which does not change as it runs; null if it has ended.</param>
/// <param name="findLease">The lease that a key has now, or 0.</param>
internal sealed class Exporter(
    Func<long, CancellationToken, Task<long?>> findTtlSeconds, Func<KeyValue, CancellationToken, Task<long>> findLease)
{
    private const int RenewalsMax = 10;

    private readonly KeyNames locks = new();
    private readonly KeyNames ended = new();

    public Exporter(ILutraClient store)
        : this((lease, stop) => FindTtlSecondsAsync(store, lease, stop), (key, stop) => FindLeaseAsync(store, key, stop))
    {
    }

    public long Written { get; private set; }

    /// <summary>The keys of locks.</summary>
    public long LeftOut => locks.Count;

    public IEnumerable<string> Notes => new[]
    {
        locks.Sentence("Keys of locks are left out"),
        ended.Sentence("An import will leave out the keys whose lease has ended since"),
    }.OfType<string>();

    public async Task WriteAsync(IReadOnlyList<KeyValue> page, Stream output, CancellationToken cancellationToken)
    {
        var byKind = page.ToLookup(static key => KeyKinds.Of(key) == KeyKind.Lock);
        foreach (var key in byKind[true])
            locks.Add(key.Key.Span);
        var leases = new Dictionary<long, Task<long?>> { [0] = Task.FromResult<long?>(0) };
        foreach (var keys in byKind[false].Chunk(LeaseCalls.AtOnce))
        {
            foreach (var key in keys.Where(key => !leases.ContainsKey(key.Lease)))
                leases[key.Lease] = findTtlSeconds(key.Lease, cancellationToken);
            var seconds = await Task.WhenAll(
                keys.Select(async key => await leases[key.Lease] ?? await RenewedAsync(key, cancellationToken)));
            foreach (var (key, ttlSeconds) in keys.Zip(seconds))
            {
                if (ttlSeconds is null)
                    ended.Add(key.Key.Span);
                await output.WriteAsync(ExportLine.Write(key, ttlSeconds), cancellationToken);
            }

            Written += keys.Length;
        }
    }

    private static async Task<long> FindLeaseAsync(ILutraClient store, KeyValue key, CancellationToken cancellationToken) =>
        (await store.RangeAsync(new RangeOperation(KeyRange.Single(key.Key), KeysOnly: true), default, cancellationToken))
        .KeyValues.FirstOrDefault()?.Lease ?? 0;

    /// <returns>The time that was granted to a lease; 0 for none, and null if it has ended.</returns>
    public static async Task<long?> FindTtlSecondsAsync(ILutraClient store, long lease, CancellationToken cancellationToken)
    {
        try
        {
            return lease == 0 ? 0 : (await store.LeaseAsync(lease, withKeys: false, cancellationToken)).GrantedTtlSeconds;
        }
        catch (LutraException gone) when (gone.Error == LutraError.LeaseNotFound)
        {
            return null;
        }
    }

    /// <summary>Writing a key again with a time to live ends its old lease, so the time is that of its present one.</summary>
    private async Task<long?> RenewedAsync(KeyValue key, CancellationToken cancellationToken)
    {
        for (var renewals = 0; renewals < RenewalsMax && await findLease(key, cancellationToken) is not 0 and var lease; renewals++)
        {
            if (await findTtlSeconds(lease, cancellationToken) is { } seconds)
                return seconds;
        }

        return null;
    }
}
