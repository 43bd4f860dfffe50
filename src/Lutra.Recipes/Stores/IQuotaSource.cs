namespace Lutra.Recipes.Stores;

/// <summary>A store that can tell which quota limits a key.</summary>
internal interface IQuotaSource
{
    /// <returns>Null if there is none, or the user may not read all of its prefix.</returns>
    /// <exception cref="LutraException">The store is unavailable, or does not tell, as etcd does not.</exception>
    ValueTask<KnownQuota?> QuotaOfAsync(string key, CancellationToken cancellationToken);
}

internal sealed record KnownQuota(string Prefix, long Bytes);
