using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Format;

/// <summary>Walks one tree of a table. A large value is read from the file when it is first asked for, not to find its key.</summary>
/// <param name="scan">For a scan, whose keys and values are valid until it moves; null: the cache has the blocks.</param>
/// <param name="blobs">Has the values that references stand for; null: a reference is returned as the value.</param>
internal sealed class TableFileCursor(TableTree tree, ScanMemory? scan, BlobTables? blobs = null) : EntryCursor
{
    // The path from the root to the block of the current entry: an index block of each level, and the position in it.
    private readonly Block[] index = new Block[tree.IndexLevels];
    private readonly int[] places = new int[tree.IndexLevels];

    // Null for a large block that was not read yet. The lowest index has the key and version of its only entry.
    private Block? block;
    private int place;
    private bool isValid;

    // The blob of the current entry, once it was read.
    private Block? blob;

    public override bool IsValid => isValid;

    public override ReadOnlySpan<byte> Key => block is not null ? block.Key(place) : index[^1].Key(places[^1]);

    public override ulong Version => block is not null ? block.Version(place) : index[^1].Version(places[^1]);

    public override ReadOnlyMemory<byte> Value
    {
        get
        {
            block ??= tree.LargeChild(index[^1], places[^1], scan);
            return blobs is not null && block.IsReference(place)
                ? (blob ??= blobs.Read(Key, Version, block.ValueSpan(place), keeps: false, scan)).Value(0)
                : block.Value(place);
        }
    }

    public override ReadOnlyMemory<byte> Head =>
        block is null && TableTree.HeadOf(index[^1], places[^1]) is { IsEmpty: false } head ? head
        : IsReference && block!.Value(place) is { Length: BlobReference.SizeBytes } stored ? stored[^BlobReference.HeadBytes..]
        : Value;

    public override bool IsReference => block is not null && block.IsReference(place);

    public override int UnreadBytes =>
        block is null ? tree.LargeValueBytes(index[^1], places[^1])
        : blobs is not null && blob is null && block.IsReference(place) ? BlobReference.Read(block.ValueSpan(place)).LengthBytes
        : 0;

    public override void Seek(ReadOnlySpan<byte> key, ulong version)
    {
        isValid = false;
        index[0] = tree.Root();
        for (var level = 0; ; level++)
        {
            places[level] = index[level].FirstFrom(key, version);
            // Only possible at the root: an index entry holds the last key of its block.
            if (places[level] == index[level].Count)
                return;
            if (level == index.Length - 1)
                break;
            EnterIndex(level);
        }
        EnterBlock();
        place = block?.FirstFrom(key, version) ?? 0;
        isValid = true;
    }

    public override void SeekBefore(ReadOnlySpan<byte> key, ulong version)
    {
        Seek(key, version);
        if (isValid)
            Previous();
        else
            SeekLast();
    }

    public void SeekLast()
    {
        index[0] = tree.Root();
        places[0] = index[0].Count - 1;
        Descend(0, toLast: true);
        isValid = true;
    }

    public override void Next()
    {
        if (block is not null && place < block.Count - 1)
        {
            Leave(ref blob);
            place++;
            return;
        }
        var level = index.Length - 1;
        while (level >= 0 && places[level] == index[level].Count - 1)
            level--;
        isValid = level >= 0;
        if (!isValid)
            return;
        places[level]++;
        Descend(level, toLast: false);
    }

    public override void Previous()
    {
        if (place > 0)
        {
            Leave(ref blob);
            place--;
            return;
        }
        var level = index.Length - 1;
        while (level >= 0 && places[level] == 0)
            level--;
        isValid = level >= 0;
        if (!isValid)
            return;
        places[level]--;
        Descend(level, toLast: true);
    }

    /// <summary>Moves to the first or last entry below the current position of an index level.</summary>
    private void Descend(int level, bool toLast)
    {
        for (; level < index.Length - 1; level++)
        {
            EnterIndex(level);
            places[level + 1] = toLast ? index[level + 1].Count - 1 : 0;
        }
        EnterBlock();
        place = toLast && block is not null ? block.Count - 1 : 0;
    }

    private void EnterIndex(int level)
    {
        Leave(ref index[level + 1]!);
        index[level + 1] = tree.Child(index[level], places[level], scan);
    }

    private void EnterBlock()
    {
        Leave(ref blob);
        Leave(ref block);
        var isLarge = tree.IsLarge(index[^1], places[^1]);
        CoveragePoints.LargeValueReadLater.HitIf(isLarge);
        if (!isLarge)
            block = tree.Child(index[^1], places[^1], scan);
    }

    private void Leave(ref Block? left)
    {
        if (left is not null)
            scan?.Return(left);
        left = null;
    }
}
