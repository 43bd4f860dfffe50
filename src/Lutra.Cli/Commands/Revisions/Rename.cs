using Lutra.Abstractions.History;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>A revision that only gives a key, or all its keys with a prefix, another name. The history does not record that.</summary>
internal sealed record Rename(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> To, int Keys)
{
    /// <summary>Null if the revision does anything else, such as overwriting a key.</summary>
    public static Rename? Of(IReadOnlyList<KeyChange> revision)
    {
        var byKey = revision.OrderBy(change => change.Key, StoredSettings.KeyOrder).ToArray();
        KeyValue[] deleted = [.. byKey.Where(each => each.Kind == ChangeKind.Delete).Select(each => each.Previous).OfType<KeyValue>()];
        KeyValue[] created = [.. byKey.Where(each => each is { Kind: ChangeKind.Put, Current.Version: 1 }).Select(each => each.Current)];
        if (deleted.Length == 0 || deleted.Length != created.Length || deleted.Length + created.Length != revision.Count)
            return null;
        var from = CommonPrefix(deleted);
        var to = CommonPrefix(created);
        if (from.IsEmpty || to.IsEmpty)
            return null;

        // The keys a/x1 and a/x2 share more than their folder.
        while (deleted.Length > 1 && from.Span is [_, .., not ((byte)'/' or (byte)':') and var last] && to.Span[1..].EndsWith(last))
        {
            from = from[..^1];
            to = to[..^1];
        }

        return deleted.Zip(created, IsRenamed).All(each => each) ? new Rename(from, to, deleted.Length) : null;

        bool IsRenamed(KeyValue before, KeyValue after) =>
            before.Key.Span[from.Length..].SequenceEqual(after.Key.Span[to.Length..]) && RevertStep.HaveSameContent(before, after);
    }

    private static ReadOnlyMemory<byte> CommonPrefix(KeyValue[] sorted) =>
        sorted[0].Key[..sorted[0].Key.Span.CommonPrefixLength(sorted[^1].Key.Span)];
}
