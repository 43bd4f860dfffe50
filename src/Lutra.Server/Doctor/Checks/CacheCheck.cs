using Lutra.Node.Model.Options;
using Lutra.Protocol.Operators;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds a cache that takes over a quarter of the quota or the disk. A cache is a prefix with "cache" in its name.</summary>
internal static class CacheCheck
{
    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        var node = cluster.Own;
        if (new[] { node.Quota, node.DiskTotal }.Where(bytes => bytes > 0).Min() is not { } capacity)
            yield break;
        foreach (var cache in cluster.Prefixes.GroupBy(prefix => CacheOf(prefix.Shown)))
        {
            var bytes = cache.Sum(prefix => prefix.Bytes);
            if (cache.Key is null || bytes <= capacity / 4)
                continue;
            yield return new Finding(
                "cache_size", cache.Key, FindingLevel.Warning,
                $"The cache '{cache.Key}' takes about {Figures.Size(bytes)} with its history, "
                + $"of a {(capacity == node.Quota ? "quota" : "disk")} of {Figures.Size(capacity)}.",
                $"A full store refuses locks and writes. Shorten {cluster.Names[OptionTable.AutoCompactionRetention]} or the entries' "
                + "expiration, or lower the hybrid cache's StoreBytes or the output cache's SizeLimit.");
        }
    }

    private static string? CacheOf(string prefix) =>
        prefix.IndexOf("cache", StringComparison.OrdinalIgnoreCase) is >= 0 and var at && prefix.IndexOf('/', at) is >= 0 and var end
            ? prefix[..(end + 1)]
            : null;
}
