using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Node.Api;
using Lutra.Recipes.Keys;

namespace Lutra.Server.Rest.Keys;

/// <summary>
/// One level of the keys as a tree: the folders below a prefix with their number of keys, and the keys that are in no folder. It reads the
/// node's own state, and skips from folder to folder.
/// </summary>
/// <param name="prefixLength">The length of what all keys of the range begin with.</param>
/// <param name="delimiter">Ends the name of a folder. Empty: there are no folders.</param>
/// <param name="revision">None: each read sees the newest one.</param>
internal sealed class KeyLevel(CallerNode node, KeyRange whole, int prefixLength, byte[] delimiter, Revision revision)
{
    private const int RunKeys = 32;
    private const int NameBytesMax = 1024 * 1024;

    private static readonly ReadOptions Local = new(Consistency.Local);

    /// <param name="from">The key to begin at; null: the end of the store.</param>
    /// <returns>The entries, and the key to continue at, which is null after the last entry.</returns>
    public async ValueTask<(List<Entry> Entries, byte[]? Next)> ReadAsync(byte[]? from, int limit, CancellationToken cancellationToken)
    {
        var entries = new List<Entry>();
        var nameBytes = 0;
        while (RestFrom(from) is { } rest && await ReadRunAsync(rest, cancellationToken) is { Count: > 0 } keys)
        {
            foreach (var key in keys)
            {
                if (entries.Count == limit || nameBytes >= NameBytesMax)
                    return (entries, key);
                nameBytes += key.Length;
                entries.Add(FolderOf(key) is { } folder ? new(folder.From, await CountAsync(folder, cancellationToken)) : new(key, null));
            }

            from = After(keys[^1]);
        }

        return (entries, null);
    }

    /// <summary>The smallest key after the entry to which <paramref name="key"/> belongs; null if there can be none.</summary>
    public byte[]? After(ReadOnlyMemory<byte> key) => FolderOf(key) switch
    {
        null => RangePager.KeyAfter(key),
        { End: { IsEmpty: false } end } => end.ToArray(),
        _ => null,
    };

    private async ValueTask<long> CountAsync(KeyRange folder, CancellationToken cancellationToken) =>
        (await node.RangeAsync(new RangeOperation(folder, Revision: revision, CountOnly: true), Local, cancellationToken)).Count;

    private async ValueTask<List<byte[]>> ReadRunAsync(KeyRange rest, CancellationToken cancellationToken)
    {
        var run = new Run(this);
        var range = new RangeOperation(rest, Revision: revision, KeysOnly: true);

        // A range with a limit would also count the remaining keys, which at an older revision means a scan for every folder.
        using var reader = await node.RunAsync(range, Local, default, cancellationToken);
        var cursor = ((DeferredKeys)reader.Result).Cursor;
        while (!cursor.IsDone && !run.IsComplete)
            await reader.ReadSliceAsync(cursor, run, cancellationToken);
        return run.Keys;
    }

    private KeyRange? FolderOf(ReadOnlyMemory<byte> key)
    {
        if (delimiter.Length == 0 || !key.Span.StartsWith(whole.From.Span[..prefixLength]))
            return null;
        var at = key.Span[prefixLength..].IndexOf(delimiter);
        return at < 0 ? null : KeyRange.Prefix(key[..(prefixLength + at + delimiter.Length)]);
    }

    private KeyRange? RestFrom(byte[]? from)
    {
        if (from is null || (whole.End is { IsEmpty: false } end && end.Span.SequenceCompareTo(from) <= 0))
            return null;
        return whole.From.Span.SequenceCompareTo(from) < 0 ? whole with { From = from } : whole;
    }

    /// <param name="Name">The key, or what all keys of the folder begin with.</param>
    /// <param name="Keys">The number of keys in a folder; null for a key.</param>
    internal readonly record struct Entry(ReadOnlyMemory<byte> Name, long? Keys);

    /// <summary>Consecutive keys, of which only the last may be in a folder.</summary>
    private sealed class Run(KeyLevel level) : IKeySink
    {
        public List<byte[]> Keys { get; } = [];

        public bool IsComplete => Keys.Count == RunKeys || (Keys is [.., var last] && level.FolderOf(last) is not null);

        public bool TryAdd(in FoundKey found)
        {
            if (IsComplete)
                return false;
            Keys.Add(found.Key.ToArray());
            return true;
        }

        public void Discard() => Keys.Clear();
    }
}
