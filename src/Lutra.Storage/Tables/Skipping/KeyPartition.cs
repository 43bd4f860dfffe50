namespace Lutra.Storage.Tables.Skipping;

/// <summary>Divides all possible keys into consecutive ranges, each with a value. It begins with one range. Not thread-safe.</summary>
internal sealed class KeyPartition<T>
{
    // The approximate memory of a part beside its key.
    private const int PartOverheadBytes = 168;

    private static readonly Comparer<Part> ByStart =
        Comparer<Part>.Create(static (one, other) => one.Start.Span.SequenceCompareTo(other.Start.Span));

    private readonly SortedSet<Part> parts;

    // Consecutive searches mostly end in the same part.
    private Part lastFound;

    public KeyPartition()
    {
        parts = new(ByStart) { First };
        lastFound = First;
    }

    public Part First { get; } = new(ReadOnlyMemory<byte>.Empty);

    public long SizeBytes { get; private set; }

    /// <summary>The part that contains a key.</summary>
    public Part Find(ReadOnlySpan<byte> key)
    {
        if (!lastFound.Contains(key))
            lastFound = parts.GetViewBetween(First, new Part(key.ToArray())).Max!;
        return lastFound;
    }

    /// <summary>Returns the part that starts at a key. If there is none, it is split off, and both halves keep the value.</summary>
    public Part SplitAt(ReadOnlySpan<byte> key)
    {
        var left = Find(key);
        if (left.Start.Span.SequenceEqual(key))
            return left;
        var right = new Part(key.ToArray()) { Value = left.Value, Previous = left, Next = left.Next };
        left.Next?.Previous = right;
        left.Next = right;
        parts.Add(right);
        SizeBytes += PartOverheadBytes + key.Length;
        return lastFound = right;
    }

    /// <summary>Extends a part over the next one, which is removed and loses its value.</summary>
    public void JoinNext(Part left)
    {
        var right = left.Next!;
        left.Next = right.Next;
        right.Next?.Previous = left;
        parts.Remove(right);
        SizeBytes -= PartOverheadBytes + right.Start.Length;
        (right.Value, right.Previous, right.Next) = (default, null, null);
        lastFound = left;
    }

    /// <summary>The keys from <see cref="Start"/> to before the start of the next part.</summary>
    public sealed class Part(ReadOnlyMemory<byte> start)
    {
        public ReadOnlyMemory<byte> Start => start;

        public T? Value { get; set; }

        public Part? Previous { get; set; }

        public Part? Next { get; set; }

        public bool IsSingleKey => Next is not null && Next.Start.Span is [.. var key, 0] && key.SequenceEqual(start.Span);

        public bool Contains(ReadOnlySpan<byte> key) =>
            key.SequenceCompareTo(start.Span) >= 0 && (Next is null || key.SequenceCompareTo(Next.Start.Span) < 0);
    }
}
