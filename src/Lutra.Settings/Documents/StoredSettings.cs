using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Lutra.Abstractions.Keys;
using Lutra.Recipes.Keys;

namespace Lutra.Settings.Documents;

/// <summary>The settings under a prefix at one revision.</summary>
internal sealed class StoredSettings
{
    public const int KeysMax = 4 * SettingsDocument.KeysMax;

    public static readonly Comparer<ReadOnlyMemory<byte>> KeyOrder =
        Comparer<ReadOnlyMemory<byte>>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span));

    public StoredSettings(string prefix, Revision revision, IEnumerable<KeyValue> keys)
    {
        (Prefix, Range, Revision) = (KeyFolder.Of(prefix), RangeOf(prefix), revision);
        AllKeys = [.. keys.Where(static each => !ServiceKeys.Contains(each)).OrderBy(static each => each.Key, KeyOrder)];
        Keys = [.. AllKeys.Where(IsSetting)];
    }

    public string Prefix { get; }

    public KeyRange Range { get; }

    public Revision Revision { get; }

    /// <summary>The keys that are settings. See <see cref="IsSetting"/>.</summary>
    public ImmutableArray<KeyValue> Keys { get; }

    /// <summary>Includes locks and cooldowns. A writer needs them, so that it never detaches one from its lease.</summary>
    public ImmutableArray<KeyValue> AllKeys { get; }

    /// <summary>Identifies this state of the settings: a put raises their newest revision, and a deletion lowers their count.</summary>
    public string Tag => $"{Keys.Select(static each => each.ModRevision.Value).DefaultIfEmpty().Max()}-{Keys.Length}";

    /// <param name="at">None: the current revision.</param>
    public static async Task<StoredSettings> ReadAsync(
        ILutraClient store, string prefix, ReadOptions options, Revision at, CancellationToken cancellationToken)
    {
        var (found, sizeBytes) = (new List<KeyValue>(), 0L);
        var pages = new RangePager(store, options).PagesAsync(new RangeOperation(RangeOf(prefix), Revision: at), cancellationToken);
        await foreach (var page in pages.ConfigureAwait(false))
        {
            KeyValue[] keys = [.. page.KeyValues.Where(static each => !ServiceKeys.Contains(each))];
            found.AddRange(keys);
            sizeBytes += keys.Sum(static each => (long)each.Key.Length + each.Value.Length);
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

    /// <summary>
    /// False for the entries of locks and elections, for cooldowns, for <see cref="ServiceKeys"/>, and for the empty keys with which
    /// Consul marks folders. Other leased keys, such as service registrations, are settings.
    /// </summary>
    public static bool IsSetting(KeyValue candidate)
    {
        var key = candidate.Key.Span;
        var name = key[(key.LastIndexOf((byte)'/') + 1)..];
        var isFolderMarker = name.IsEmpty && candidate.Value.IsEmpty;
        return !isFolderMarker && !KeyClassifier.IsOfLock(candidate) && !ServiceKeys.Contains(candidate);
    }

    /// <exception cref="LutraException">An environment variable cannot have the value of this key.</exception>
    public static string VariableValueOf(KeyValue key) => key.Value.Span.Contains((byte)0)
        ? throw Unfit(key, "has a NUL in its value, so it cannot be an environment variable.")
        : TextOf(key);

    public string PathOf(KeyValue key) => Encoding.UTF8.GetString(key.Key.Span[Range.From.Length..]);

    /// <exception cref="LutraException">A key or value is not text, or a key has too many levels.</exception>
    public SettingsNode.Mapping ToTree() => new(MembersOf(Keys.Select(key => new Leaf(NamesOf(key), TextOf(key))), depth: 0));

    /// <exception cref="LutraException">A key cannot be a variable, or two keys would be the same one.</exception>
    public SortedDictionary<string, string> ToVariables() =>
        new(ByVariable().ToDictionary(static each => each.Key, static each => VariableValueOf(each.Value)), StringComparer.Ordinal);

    /// <summary>The keys by the names of their environment variables.</summary>
    /// <exception cref="LutraException">A key has no name, or two keys would be the same variable.</exception>
    public Dictionary<string, KeyValue> ByVariable()
    {
        var keys = new Dictionary<string, KeyValue>(StringComparer.Ordinal);
        foreach (var key in Keys)
        {
            var name = SettingNames.Variable(PathOf(key));
            if (name.Length == 0)
                throw Unfit(key, "has no name after the prefix, so it cannot be an environment variable.");
            if (!keys.TryAdd(name, key))
                throw Unfit(keys[name], $"and {SettingNames.Quote(key.KeyText())} are both the variable {name}. Rename or delete one.");
        }

        return keys;
    }

    private static KeyRange RangeOf(string prefix) => KeyRange.Prefix(Encoding.UTF8.GetBytes(KeyFolder.Of(prefix)));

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
