using System.Buffers.Binary;

namespace Lutra.Storage.Bolt;

/// <summary>
/// Writes one tree of a bbolt file from sorted keys. Only one page of each level is in memory, however large the tree is.
/// </summary>
internal sealed class BoltTreeWriter(BoltPages pages)
{
    private const int BucketHeaderBytes = 2 * sizeof(ulong);

    // Like bbolt: a bucket up to a quarter of a page is stored inline.
    private const int InlineBytesMax = BoltPages.PageSizeBytes / 4;

    // A branch page has at least two children.
    private const int BranchesMin = 2;

    private readonly BoltPageBuilder leaf = new(isLeaf: true);
    private readonly List<BoltPageBuilder> branches = [];

    /// <summary>Adds a key, which must be greater than all before it.</summary>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Add(key, value, isBucket: false);

    /// <summary>Adds a bucket with the value that <see cref="EndBucket"/> returned.</summary>
    public void AddBucket(ReadOnlySpan<byte> name, ReadOnlySpan<byte> bucket) => Add(name, bucket, isBucket: true);

    /// <summary>Writes the remaining pages and returns the root page.</summary>
    public ulong End()
    {
        if (branches.Count == 0)
            return pages.Write(leaf);
        Send(leaf, 0);
        for (var level = 0; ; level++)
        {
            if (level == branches.Count - 1)
                return pages.Write(branches[level]);
            Send(branches[level], level + 1);
        }
    }

    /// <summary>
    /// Writes the remaining pages and returns the bucket's value: u64 root page, u64 0; a small tree follows inline, with root 0.
    /// </summary>
    public byte[] EndBucket()
    {
        var isInline = branches.Count == 0 && leaf.SizeBytes <= InlineBytesMax;
        var bucket = new byte[BucketHeaderBytes + (isInline ? leaf.SizeBytes : 0)];
        if (isInline)
            leaf.Write(bucket.AsSpan(BucketHeaderBytes), number: 0, overflow: 0);
        else
            BinaryPrimitives.WriteUInt64LittleEndian(bucket, End());
        return bucket;
    }

    private void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isBucket)
    {
        if (leaf.Count > 0 && leaf.SizeWith(key.Length, value.Length) > BoltPages.PageSizeBytes)
            Send(leaf, 0);
        leaf.AddToLeaf(key, value, isBucket);
    }

    /// <summary>Writes a full page and adds it to the level above.</summary>
    private void Send(BoltPageBuilder page, int parentLevel)
    {
        var number = pages.Write(page);
        if (parentLevel == branches.Count)
            branches.Add(new BoltPageBuilder(isLeaf: false));
        var parent = branches[parentLevel];
        var key = page.FirstKey;
        if (parent.Count > BranchesMin && parent.SizeWith(key.Length, 0) > BoltPages.PageSizeBytes)
        {
            // The last child moves to the next page, so that the next page has two children even if nothing follows.
            var (lastKey, lastChild) = parent.TakeLastOfBranch();
            Send(parent, parentLevel + 1);
            parent.AddToBranch(lastKey, lastChild);
        }
        parent.AddToBranch(key, number);
        page.Clear();
    }
}
