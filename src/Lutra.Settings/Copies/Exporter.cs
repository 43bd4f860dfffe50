using Lutra.Abstractions.Keys;

namespace Lutra.Settings.Copies;

/// <summary>
/// Turns keys into the lines of an export. Every export uses it, so that a store, its backup and the console give the same file.
/// </summary>
/// <param name="findTtlSeconds">The time that was granted to a lease, which does not change as it runs; null if it has ended.</param>
internal sealed class Exporter(Func<long, CancellationToken, Task<long?>> findTtlSeconds)
{
    public Exporter(ILutraClient store)
        : this((lease, cancellationToken) => FindTtlSecondsAsync(store, lease, cancellationToken))
    {
    }

    public long Written { get; private set; }

    /// <summary>The keys of locks, and the keys whose lease has ended since the exported revision.</summary>
    public long LeftOut { get; private set; }

    public async Task WriteAsync(IReadOnlyList<KeyValue> page, TextWriter output, CancellationToken cancellationToken)
    {
        KeyValue[] keys = [.. page.Where(key => !KeyClassifier.IsOfLock(key))];
        var seconds = new Dictionary<long, long?> { [0] = 0 };
        foreach (var leases in keys.Select(key => key.Lease).Except([0]).Chunk(LeaseCalls.AtOnce))
        {
            foreach (var (lease, found) in leases.Zip(await Task.WhenAll(leases.Select(lease => findTtlSeconds(lease, cancellationToken)))))
                seconds[lease] = found;
        }

        keys = Array.FindAll(keys, key => seconds[key.Lease] is not null);
        foreach (var key in keys)
            await output.WriteLineAsync(ExportLine.Write(key, seconds[key.Lease]!.Value), cancellationToken);
        Written += keys.Length;
        LeftOut += page.Count - keys.Length;
    }

    private static async Task<long?> FindTtlSecondsAsync(ILutraClient store, long lease, CancellationToken cancellationToken)
    {
        try
        {
            return (await store.LeaseAsync(lease, withKeys: false, cancellationToken)).GrantedTtlSeconds;
        }
        catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound)
        {
            return null;
        }
    }
}
