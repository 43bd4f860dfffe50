using Lutra.Abstractions.Text;

namespace Lutra;

/// <summary>
/// The keys from <see cref="From"/> (inclusive) to <see cref="End"/> (exclusive), in unsigned byte order. If <see cref="End"/> is null, the
/// range is the one key
/// <see cref="From"/>; if it is empty, the range has no upper bound. A range whose end is not above its start is empty.
/// </summary>
/// <param name="From">The first key.</param>
/// <param name="End">The first key beyond the range; null: only <paramref name="From"/>; empty: no upper bound.</param>
public readonly record struct KeyRange(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte>? End)
{
    /// <summary>Every key.</summary>
    public static readonly KeyRange All = new(ReadOnlyMemory<byte>.Empty, ReadOnlyMemory<byte>.Empty);

    /// <summary>Whether the range is only the key <see cref="From"/>.</summary>
    public bool IsSingleKey => End is null;

    /// <summary>The range of one key.</summary>
    public static KeyRange Single(ReadOnlyMemory<byte> key) => new(key, null);

    /// <summary>Every key that starts with <paramref name="prefix"/>; all keys if it is empty.</summary>
    public static KeyRange Prefix(ReadOnlyMemory<byte> prefix)
    {
        // The first key after the prefix: its last byte that is not 0xff, plus one.
        var end = prefix.ToArray();
        for (var length = end.Length; length > 0; length--)
        {
            if (end[length - 1] == 0xff)
                continue;
            end[length - 1]++;
            return new KeyRange(prefix, end.AsMemory(0, length));
        }

        return new KeyRange(prefix, ReadOnlyMemory<byte>.Empty);
    }

    /// <summary>Whether a key is in the range.</summary>
    public bool Contains(ReadOnlySpan<byte> key)
    {
        if (End is not { } end)
            return key.SequenceEqual(From.Span);
        return key.SequenceCompareTo(From.Span) >= 0 && (end.IsEmpty || key.SequenceCompareTo(end.Span) < 0);
    }

    /// <summary>Compares the bounds by their content.</summary>
    public bool Equals(KeyRange other) =>
        IsSingleKey == other.IsSingleKey && Content.Same(From, other.From) && Content.Same(End ?? default, other.End ?? default);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Content.Hash(From), Content.Hash(End ?? default));

    /// <inheritdoc/>
    public override string ToString() =>
        Content.Show(From) + (End is not { } end ? "" : end.IsEmpty ? " and above" : $" to {Content.Show(end)}");
}
