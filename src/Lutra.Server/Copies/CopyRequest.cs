namespace Lutra.Server.Copies;

/// <summary>Asks to copy a key to another name, or all keys with a prefix to another prefix. No separator is added to either.</summary>
internal sealed record CopyRequest(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> To, bool IsPrefix)
{
    /// <summary>Whether the originals are deleted.</summary>
    public bool Moves { get; init; }

    /// <summary>Whether the keys that the destination has stay as they are.</summary>
    public bool OnlyMissing { get; init; }

    public KeyRange Source => IsPrefix ? KeyRange.Prefix(From) : KeyRange.Single(From);

    public KeyRange Destination => IsPrefix ? KeyRange.Prefix(To) : KeyRange.Single(To);

    public byte[] TargetOf(KeyValue original) => [.. To.Span, .. original.Key.Span[From.Length..]];

    /// <summary>Why this cannot be done, whatever the store holds; null if it can.</summary>
    public string? Fault()
    {
        if (From.IsEmpty || To.IsEmpty)
            return "The source and the destination must not be empty.";
        if (Moves && OnlyMissing)
            return "A move cannot leave out keys, because it deletes all of its source. Copy the missing keys instead.";
        if (From.Span.SequenceEqual(To.Span))
            return "The source and the destination are the same.";
        return IsPrefix && (From.Span.StartsWith(To.Span) || To.Span.StartsWith(From.Span))
            ? "The source and the destination overlap. Use two steps, through a prefix outside both."
            : null;
    }
}
