using Lutra.Settings.Documents;

namespace Lutra.Settings.Review;

/// <summary>What a <see cref="ChangeReview"/> knows of a key. It gets no plain value, and so cannot quote one.</summary>
/// <param name="Secret">The value if it is marked as encrypted; otherwise null.</param>
/// <param name="Line">The line of a file that sets it; 0 if there is none.</param>
internal sealed record ReviewedKey(string Name, string? Secret = null, long Line = 0)
{
    public static ReviewedKey Of(KeyValue key) => new(key.KeyText(), key.Text() is var value && SecretForm.IsMarked(value) ? value : null);
}

/// <summary>Where the values of a change come from, which decides what is likely to be intended.</summary>
internal enum ChangeSource
{
    /// <summary>A settings file or an editor. Only these rotate a key of secrets, and they name the elements of lists on purpose.</summary>
    Author,

    Copy,

    /// <summary>A copy that must not change what the destination's settings mean.</summary>
    CopyOfMissing,

    /// <summary>Its unchanged keys may be those that an interrupted attempt wrote, so they say nothing about the destination.</summary>
    Import,
}

/// <summary>A change, or a part of one, and the stored keys around it.</summary>
/// <param name="Written">The keys that it creates or gives another value.</param>
/// <param name="Replaced">The stored keys that it overwrites or deletes.</param>
/// <param name="Unchanged">The keys that it names with the value that they have.</param>
/// <param name="Kept">The other stored keys of the destination, as far as they are known.</param>
internal sealed record ReviewedChange(
    IReadOnlyList<ReviewedKey> Written, IReadOnlyList<ReviewedKey> Replaced, IReadOnlyList<ReviewedKey> Unchanged,
    IReadOnlyList<ReviewedKey> Kept)
{
    public static ReviewedChange Of(IEnumerable<KeyDifference> changes, IEnumerable<KeyValue> unchanged, IEnumerable<KeyValue> kept) => new(
        [.. changes.Select(static change => change.After).OfType<KeyValue>().Select(ReviewedKey.Of)],
        [.. changes.Select(static change => change.Before).OfType<KeyValue>().Select(ReviewedKey.Of)],
        [.. unchanged.Select(ReviewedKey.Of)],
        [.. kept.Select(ReviewedKey.Of)]);
}
