using Lutra.Settings.Documents;

namespace Lutra.Settings.Review;

/// <summary>What a <see cref="ChangeReview"/> needs of a key for its secrets and names.</summary>
/// <param name="Secret">The value if it is marked as encrypted; otherwise null.</param>
/// <param name="Line">The line of a file that sets it; 0 if there is none.</param>
internal sealed record ReviewedKey(string Name, string? Secret = null, long Line = 0)
{
    public static ReviewedKey Of(KeyValue key) => new(key.KeyText(), key.Text() is var value && SecretForm.IsMarked(value) ? value : null);
}

/// <summary>Where the values of a change come from, which decides what is likely to be intended.</summary>
internal enum ChangeSource
{
    /// <summary>A settings file, or a folder's draft. Only its names are checked.</summary>
    Document,

    /// <summary>One value that a person has written. Like a document, it may rotate a key of secrets.</summary>
    Edit,

    Copy,

    /// <summary>A copy that must not change what the destination's settings mean.</summary>
    CopyOfMissing,
}

/// <summary>A change, and the stored keys around it.</summary>
/// <param name="Written">The keys that it creates or gives another value.</param>
/// <param name="Replaced">The stored keys that it overwrites or deletes.</param>
/// <param name="Unchanged">The keys that it names with the value that they have.</param>
/// <param name="Kept">The other stored keys of the destination, as far as they are known.</param>
internal sealed record ReviewedChange(
    IReadOnlyList<KeyDifference> Changes, IReadOnlyList<ReviewedKey> Written, IReadOnlyList<ReviewedKey> Replaced,
    IReadOnlyList<ReviewedKey> Unchanged, IReadOnlyList<ReviewedKey> Kept)
{
    public static ReviewedChange Of(
        IReadOnlyList<KeyDifference> changes, IEnumerable<KeyValue> unchanged, IEnumerable<KeyValue> kept) => new(
        changes,
        [.. changes.Select(static change => change.After).OfType<KeyValue>().Select(ReviewedKey.Of)],
        [.. changes.Select(static change => change.Before).OfType<KeyValue>().Select(ReviewedKey.Of)],
        [.. unchanged.Select(ReviewedKey.Of)],
        [.. kept.Select(ReviewedKey.Of)]);
}
