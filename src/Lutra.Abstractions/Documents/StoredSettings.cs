using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Lutra.Documents;

/// <summary>The keys under a prefix at one revision.</summary>
internal sealed class StoredSettings(string prefix, Revision revision, IEnumerable<KeyValue> keys)
{
    public const int KeysMax = 4 * SettingsDocument.KeysMax;

    public static readonly Comparer<ReadOnlyMemory<byte>> KeyOrder =
        Comparer<ReadOnlyMemory<byte>>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span));

    public string Prefix { get; } = SettingNames.Folder(prefix);

    public KeyRange Range { get; } = RangeOf(prefix);

    public Revision Revision { get; } = revision;

    public ImmutableArray<KeyValue> Keys { get; } = [.. keys.OrderBy(static each => each.Key, KeyOrder)];

    /// <summary>Identifies this state of the prefix: a put raises its newest revision, and a deletion lowers its count.</summary>
    public string Tag => $"{Keys.Select(static each => each.ModRevision.Value).DefaultIfEmpty().Max()}-{Keys.Length}";

    /// <param name="at">None: the current revision.</param>
    public static async Task<StoredSettings> ReadAsync(
        ILutraClient store, string prefix, ReadOptions options, Revision at, CancellationToken cancellationToken)
    {
        var (found, sizeBytes) = (new List<KeyValue>(), 0L);
        var pages = new RangePager(store, options).PagesAsync(new RangeOperation(RangeOf(prefix), Revision: at), cancellationToken);
        await foreach (var page in pages.ConfigureAwait(false))
        {
            found.AddRange(page.KeyValues);
            sizeBytes += page.KeyValues.Sum(static each => (long)each.Key.Length + each.Value.Length);
            at = page.Revision;
            if (found.Count > KeysMax || sizeBytes > SettingsDocument.SizeBytesMax)
            {
                throw new LutraException(
                    LutraError.TooLarge,
                    $"The prefix {SettingNames.Quote(prefix)} has more than {KeysMax} keys or {SettingsDocument.SizeBytesMax >> 20} MiB, "
                    + "which is too much for one document. Use a longer prefix.");
            }
        }

        return new StoredSettings(prefix, at, found);
    }

    public string PathOf(KeyValue key) => Encoding.UTF8.GetString(key.Key.Span[Range.From.Length..]);

    /// <exception cref="LutraException">A key or value is not text, or a key has too many levels.</exception>
    public SettingsNode.Mapping ToTree() => new(MembersOf(Keys.Select(key => new Leaf(NamesOf(key), TextOf(key))), depth: 0));

    /// <exception cref="LutraException">A key cannot be a variable, or two keys would be the same one.</exception>
    public SortedDictionary<string, string> ToVariables()
    {
        var variables = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var key in Keys)
        {
            var (name, value) = (SettingNames.Variable(PathOf(key)), TextOf(key));
            if (name.Length == 0)
                throw Unfit(key, "has no name after the prefix, so it cannot be an environment variable.");
            if (value.Contains('\0', StringComparison.Ordinal))
                throw Unfit(key, "has a NUL in its value, so it cannot be an environment variable.");
            if (!variables.TryAdd(name, value))
            {
                var first = Keys.First(each => SettingNames.Variable(PathOf(each)) == name);
                throw Unfit(first, $"and {SettingNames.Quote(key.KeyText())} are both the variable {name}. Rename or delete one.");
            }
        }

        return variables;
    }

    private static KeyRange RangeOf(string prefix) => KeyRange.Prefix(Encoding.UTF8.GetBytes(SettingNames.Folder(prefix)));

    private static LutraException Unfit(KeyValue key, string reason) =>
        new(LutraError.InvalidArgument, $"The key {SettingNames.Quote(key.KeyText())} {reason}");

    private static string TextOf(KeyValue key) => Utf8.IsValid(key.Key.Span) && Utf8.IsValid(key.Value.Span)
        ? Encoding.UTF8.GetString(key.Value.Span)
        : throw Unfit(key, "or its value is not UTF-8 text, so it cannot be a setting.");

    private static List<(string Name, SettingsNode Value)> MembersOf(IEnumerable<Leaf> leaves, int depth) =>
    [
        .. leaves.GroupBy(leaf => depth < leaf.Names.Length ? leaf.Names[depth] : SettingsNode.OwnValue, StringComparer.Ordinal)
            .Select(group => (SettingNames.Unescape(group.Key, depth), NodeOf([.. group], depth + 1))),
    ];

    private static SettingsNode NodeOf(Leaf[] leaves, int depth)
    {
        if (leaves is [var only] && only.Names.Length <= depth)
            return new SettingsNode.Scalar(only.Value);
        var members = MembersOf(leaves, depth);
        var byName = members.ToDictionary(StringComparer.Ordinal);
        string[] indexes = [.. Enumerable.Range(0, members.Count).Select(static index => index.ToString(CultureInfo.InvariantCulture))];
        return indexes.All(byName.ContainsKey)
            ? new SettingsNode.Sequence([.. indexes.Select(index => byName[index])])
            : new SettingsNode.Mapping(members);
    }

    private string[] NamesOf(KeyValue key) => PathOf(key).Split('/') is { Length: <= SettingsNode.DepthMax } names
        ? names
        : throw Unfit(key, $"has more than {SettingsNode.DepthMax} levels, so it cannot be a setting.");

    private readonly record struct Leaf(string[] Names, string Value);
}
