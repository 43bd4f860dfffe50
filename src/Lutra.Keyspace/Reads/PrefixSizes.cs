using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>A folder or a single key, with its usage.</summary>
internal sealed record NamedUsage(ReadOnlyMemory<byte> Name, bool IsFolder, KeyUsage Usage)
{
    public KeyRange Range => IsFolder ? KeyRange.Prefix(Name) : KeyRange.Single(Name);
}

/// <summary>A sample of the versions under a prefix, which can be divided by <see cref="KeyFolders"/>.</summary>
internal sealed class PrefixSizes(int prefixLength, List<NamedUsage> versions)
{
    /// <summary>The size of the sample for a whole prefix.</summary>
    public const int Blocks = 1024;

    private const int BlocksPerRangeMin = 16;

    // Shares of the whole: below these, a folder or a key does not explain where the space went.
    private const double FolderShareMin = 0.01;
    private const double KeyShareMin = 0.1;
    private const int KeyBytesMin = 1024 * 1024;

    public KeyUsage Total { get; } = versions.Aggregate(default(KeyUsage), (sum, version) => sum + version.Usage);

    /// <param name="ranges">The parts of the prefix to include.</param>
    public static PrefixSizes Of(TableView tables, int prefixLength, IReadOnlyList<KeyRange> ranges, int blocksMax = Blocks) => new(
        prefixLength,
        [.. ranges.SelectMany(range => KeyUsage.Sample(tables, range, Math.Max(BlocksPerRangeMin, blocksMax / ranges.Count)).Versions)
            .Select(version => new NamedUsage(version.Key, IsFolder: false, version.Usage))]);

    /// <summary>The folder of a key directly below a prefix, or the key itself.</summary>
    public static NamedUsage ChildOf(ReadOnlyMemory<byte> key, int prefixLength) =>
        KeyFolders.NextLength(key.Span, prefixLength) is > 0 and var length ? new(key[..length], true, default) : new(key, false, default);

    /// <summary>The folders and keys directly below the prefix, the largest first.</summary>
    public IEnumerable<NamedUsage> Children() => Divide().Select(child => child.Entry);

    /// <summary>Where the space is, at any depth and the largest first. A folder gives way to its parts if they explain its size.</summary>
    public IEnumerable<NamedUsage> Largest(bool withKeys, int countMax = 5) =>
        Explain(Divide(), Total.Bytes, withKeys).OrderByDescending(entry => entry.Usage.Bytes).Take(countMax);

    private static List<NamedUsage> Explain(List<(NamedUsage Entry, PrefixSizes Inside)> top, double totalBytes, bool withKeys)
    {
        List<NamedUsage> found = [];
        var open = new Stack<(NamedUsage Entry, PrefixSizes Inside)>(top.Where(child => IsWorthNaming(child.Entry)));
        while (open.TryPop(out var next))
        {
            var parts = next.Entry.IsFolder ? next.Inside.Divide().FindAll(part => IsWorthNaming(part.Entry)) : [];
            var bytes = next.Entry.Usage.Bytes;
            if (parts.Sum(part => part.Entry.Usage.Bytes) > bytes / 2 && parts[0].Entry.Usage.Bytes >= bytes / 5)
                parts.ForEach(open.Push);
            else
                found.Add(next.Entry);
        }
        return found;

        bool IsWorthNaming(NamedUsage entry) => entry.IsFolder
            ? entry.Usage.Bytes >= totalBytes * FolderShareMin
            : withKeys && entry.Usage.Bytes >= Math.Max(totalBytes * KeyShareMin, KeyBytesMin);
    }

    private List<(NamedUsage Entry, PrefixSizes Inside)> Divide()
    {
        var children = new SortedDictionary<ReadOnlyMemory<byte>, (NamedUsage Child, List<NamedUsage> Versions)>(KeyOrder.Instance);
        foreach (var version in versions)
        {
            var child = ChildOf(version.Name, prefixLength);
            children.TryAdd(child.Name, (child, []));
            children[child.Name].Versions.Add(version);
        }
        return [.. children.Values.Select(one => (one.Child, Inside: new PrefixSizes(one.Child.Name.Length, one.Versions)))
            .Select(one => (one.Child with { Usage = one.Inside.Total }, one.Inside))
            .OrderByDescending(one => one.Inside.Total.Bytes)];
    }
}
