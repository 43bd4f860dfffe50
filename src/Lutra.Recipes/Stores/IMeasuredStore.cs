namespace Lutra.Recipes.Stores;

/// <summary>A store that can tell how much space a prefix takes, and which quota limits it.</summary>
internal interface IMeasuredStore
{
    /// <exception cref="LutraException">The store is unavailable, or does not tell, as etcd does not.</exception>
    ValueTask<PrefixSpace> MeasureAsync(string prefix, CancellationToken cancellationToken);
}

/// <param name="QuotaPrefix">That of the quota around the prefix; null if there is none, or the user may not read all of it.</param>
internal sealed record PrefixSpace(long LiveBytes, string? QuotaPrefix, long QuotaBytes);
