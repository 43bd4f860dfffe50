using System.Buffers.Binary;

namespace Lutra.Storage.Bolt;

/// <summary>A tree of a bbolt file: its root page, or the single page that is stored inline.</summary>
internal readonly record struct BoltTree
{
    private const int HeaderBytes = 2 * sizeof(ulong);

    /// <summary>An empty tree has no page.</summary>
    public static BoltTree Empty => default;

    internal BoltTree(ulong root, ReadOnlyMemory<byte> page) => (Root, Page) = (root, page);

    /// <summary>0: the tree is the inline <see cref="Page"/>.</summary>
    internal ulong Root { get; }

    internal ReadOnlyMemory<byte> Page { get; }

    /// <summary>Reads the value of a bucket in the tree of buckets; copies an inline page.</summary>
    /// <exception cref="FormatException">The value is no bucket.</exception>
    public static BoltTree OfBucket(ReadOnlySpan<byte> value)
    {
        if (value.Length < HeaderBytes)
            throw new FormatException("a bucket header is truncated");
        var root = BinaryPrimitives.ReadUInt64LittleEndian(value);
        if (root != 0)
            return new BoltTree(root, default);
        if (value.Length < HeaderBytes + BoltPage.HeaderBytes)
            throw new FormatException("a bucket has neither a root page nor valid inline data");
        return new BoltTree(0, value[HeaderBytes..].ToArray());
    }
}
