using Part = Lutra.Storage.Tables.Skipping.KeyPartition<Lutra.Storage.Tables.Skipping.Gap?>.Part;

namespace Lutra.Storage.Tables.Skipping;

/// <summary>
/// Remembers ranges in which every key is deleted, so that cursors seek past them (docs/design/decisions/deleted-keys.md). Readers add the
/// gaps that they have walked, and the writer keeps them true. Forgetting a gap is always safe. Thread-safe.
/// </summary>
internal sealed class GapIndex(TableOptions options)
{
    private readonly Lock gate = new();
    private readonly RecentPuts puts = new();

    // A joined gap is as new as its newest deletion, so readers from before that would have to walk all of it. New gaps therefore
    // stay separate for a while. The oldest comes first.
    private readonly Queue<Part> recent = new();

    // A part without a value may contain live keys. The first and the last part never have one.
    private KeyPartition<Gap?> ranges = new();

    /// <summary>A cursor consults the index after this many consecutive tombstones, which cost about as much as seeking a block.</summary>
    public int Stride { get; } = Math.Max(1, options.BlockBytes / 512);

    /// <inheritdoc cref="RecentPuts.Sequence"/>
    /// <remarks>Writer only.</remarks>
    public long Sequence => puts.Sequence;

    private int SizeBytesMax => Math.Max(16 * 1024, options.MemtableBytes / 2);

    private int RecentMax => Math.Min(1024, SizeBytesMax / 2048);

    /// <summary>Must be called before any view contains the put.</summary>
    public void OnPut(ReadOnlySpan<byte> key, ulong version, bool isDeletion)
    {
        lock (gate)
        {
            puts.Add(key);
            var part = ranges.Find(key);
            if (!isDeletion && part.Value is { } gap)
                CutOut(key, part, gap);
            else if (isDeletion && part is { Value: null, IsSingleKey: true })
                Set(part, new Gap(version, puts.Sequence, Tombstones: 1));
            Trim();
        }
    }

    /// <summary>A reader found only deleted keys from <paramref name="from"/> to before <paramref name="end"/>.</summary>
    public void Add(ReadOnlySpan<byte> from, ReadOnlySpan<byte> end, Gap gap)
    {
        lock (gate)
        {
            if (puts.MayHaveChanged(from, end, gap.Sequence))
                return;

            // Gaps that are known stay as they are, because they serve older readers too.
            for (var part = ranges.Find(from); part is not null && part.Start.Span.SequenceCompareTo(end) < 0; part = part.Next)
            {
                if (part.Value is not null)
                    continue;
                if (part.Contains(from))
                    part = ranges.SplitAt(from);
                if (part.Contains(end))
                    ranges.SplitAt(end);
                Set(part, gap);
            }

            Trim();
        }
    }

    /// <summary>Finds the end of the consecutive gaps that a reader at this key may skip. False if there are none.</summary>
    public bool TrySkip(ReadOnlySpan<byte> key, ulong versionMax, long sequence, out ReadOnlyMemory<byte> end)
    {
        lock (gate)
        {
            var first = ranges.Find(key);
            var part = first;
            while (part.Value is { } gap && gap.IsEmptyFor(versionMax, sequence))
                part = part.Next!;
            end = part.Start;
            return part != first;
        }
    }

    /// <summary>Makes readers walk all keys again.</summary>
    public void Forget()
    {
        lock (gate)
        {
            ranges = new();
            recent.Clear();
        }
    }

    /// <summary>The whole state is about to be replaced. Views of the old one can neither add nor use gaps from now on.</summary>
    public void OnReplacing()
    {
        lock (gate)
            puts.AddAll();
        Forget();
    }

    // The key gets a part of its own, which its deletion turns into a gap again without the help of a reader.
    private void CutOut(ReadOnlySpan<byte> key, Part part, Gap gap)
    {
        var next = part.Next;
        part.Value = gap with { Tombstones = gap.Tombstones / 2 };
        var own = ranges.SplitAt(key);
        var after = ranges.SplitAt([.. key, 0]);
        own.Value = null;
        if (gap.IsRecent && after != next)
            recent.Enqueue(after);
    }

    private void Set(Part part, Gap gap)
    {
        part.Value = gap;
        recent.Enqueue(part);
    }

    private void Trim()
    {
        while (recent.Count > RecentMax)
            JoinNeighbours(recent.Dequeue());
        while (ranges.SizeBytes > SizeBytesMax)
            EvictSmallerHalf();
    }

    private void JoinNeighbours(Part part)
    {
        if (part.Value is not { } gap)
            return;
        part.Value = gap with { IsRecent = false };
        JoinNext(part);
        JoinNext(part.Previous!);
    }

    private void JoinNext(Part part)
    {
        if (part is not { Value: { IsRecent: false } left, Next.Value: { IsRecent: false } right })
            return;
        part.Value = left.Join(right);
        ranges.JoinNext(part);
    }

    private void EvictSmallerHalf()
    {
        while (recent.TryDequeue(out var oldest))
            JoinNeighbours(oldest);
        List<Part> gaps = [];
        for (var part = ranges.First; part is not null; part = part.Next)
        {
            if (part.Value is not null)
                gaps.Add(part);
        }

        foreach (var part in gaps.OrderBy(static part => part.Value!.Value.Tombstones).Take((gaps.Count + 1) / 2))
            part.Value = null;
        for (var part = ranges.First; part is not null; part = part.Next)
        {
            while (part is { Value: null, Next.Value: null })
                ranges.JoinNext(part);
        }
    }
}
