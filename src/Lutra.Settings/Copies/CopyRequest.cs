using System.Text;
using Lutra.Settings.Review;

namespace Lutra.Settings.Copies;

/// <summary>Asks to copy a key to another name, or all keys with a prefix to another prefix. No separator is added to either.</summary>
internal sealed record CopyRequest(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> To, bool IsPrefix)
{
    /// <summary>Whether the originals are deleted.</summary>
    public bool Moves { get; init; }

    /// <summary>Whether the keys that the destination has stay as they are.</summary>
    public bool OnlyMissing { get; init; }

    public FaultFinder? FindYamlFault { get; init; }

    public KeyRange Source => IsPrefix ? KeyRange.Prefix(From) : KeyRange.Single(From);

    public KeyRange Destination => IsPrefix ? KeyRange.Prefix(To) : KeyRange.Single(To);

    public string TargetText => Encoding.UTF8.GetString(To.Span);

    public byte[] TargetOf(KeyValue original) => [.. To.Span, .. original.Key.Span[From.Length..]];

    /// <summary>
    /// The folder whose settings a copy adds to, which leaves out the names that both sides end with: <c>prod/</c> for a copy of
    /// <c>staging/Mail/</c> to <c>prod/Mail/</c>. A move takes its settings along, and so does a copy into or out of a folder such
    /// as <c>archive/</c>, where one name ends with the other. These have no wider folder than their destination's.
    /// </summary>
    public string SettingsFolder()
    {
        var (from, to) = (Encoding.UTF8.GetString(From.Span), TargetText);
        var ends = Enumerable.Range(1, to.Length).Where(end => to[end - 1] is '/' or ':').ToList();
        var isAlone = Moves || $"/{to}".EndsWith($"/{from}", StringComparison.Ordinal) || from.EndsWith($"/{to}", StringComparison.Ordinal);
        return to[..ends.FirstOrDefault(end => !isAlone && from.EndsWith(to[(end - 1)..], StringComparison.Ordinal), ends.LastOrDefault())];
    }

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
