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
        AllKeys = [.. keys.OrderBy(static each => each.Key, KeyOrder)];
        Keys = [.. AllKeys.Where(static each => IsSetting(each))];
    }

    public string Prefix { get; }

    public KeyRange Range { get; }

    public Revision Revision { get; }

    /// <summary>The keys that are settings. See <see cref="IsSetting"/>.</summary>
    public ImmutableArray<KeyValue> Keys { get; }

    /// <summary>Includes the other keys that a document names. Its writer must show what it replaces, and keep their leases.</summary>
    public ImmutableArray<KeyValue> AllKeys { get; }

    /// <summary>Identifies this state of the settings: a put raises their newest revision, and a deletion lowers their count.</summary>
    public string Tag => $"{Keys.Select(static each => each.ModRevision.Value).DefaultIfEmpty().Max()}-{Keys.Length}";

    /// <param name="at">None: the current revision.</param>
    /// <param name="document">The one that will be planned against the result.</param>
    /// <param name="skipping">Gets each key that is no setting.</param>
    public static async Task<StoredSettings> ReadAsync(
        ILutraClient store, string prefix, ReadOptions options, Revision at, CancellationToken cancellationToken,
        SettingsDocument? document = null, Action<KeyValue>? skipping = null)
    {
        var (found, sizeBytes, machines) = (new List<KeyValue>(), 0L, new HashSet<string>(StringComparer.Ordinal));
        var named = (document?.Settings ?? []).Select(each => KeyFolder.Of(prefix) + each.Path).ToHashSet(StringComparer.Ordinal);
        var pages = new RangePager(store, options).PagesAsync(new RangeOperation(RangeOf(prefix), Revision: at), cancellationToken);
        await foreach (var page in pages.ConfigureAwait(false))
        {
            foreach (var key in page.KeyValues)
            {
                if (IsSetting(key, machines) || named.Contains(key.KeyText()))
                {
                    found.Add(key);
                    sizeBytes += key.Key.Length + key.Value.Length;
                }
                else
                {
                    skipping?.Invoke(key);
                }
            }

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

    /// <summary>Text, with or without a lease, except the empty keys with which Consul marks folders.</summary>
    /// <inheritdoc cref="KeyKinds.Of" path="/param"/>
    public static bool IsSetting(KeyValue candidate, ISet<string>? machines = null) =>
        KeyKinds.Of(candidate, machines) == KeyKind.Text && !(candidate.Key.Span.EndsWith("/"u8) && candidate.Value.IsEmpty);

    /// <exception cref="LutraException">An environment variable cannot have this decrypted value.</exception>
    public static string VariableValueOf(KeyValue key) => key.Value.Span.Contains((byte)0)
        ? throw Unfit(key, "has a NUL in its value, so it cannot be an environment variable.")
        : Utf8.IsValid(key.Value.Span) ? key.Text() : throw Unfit(key, "has a value that is not UTF-8 text, so it cannot be a setting.");

    public string PathOf(KeyValue key) => Encoding.UTF8.GetString(key.Key.Span[Range.From.Length..]);

    /// <exception cref="LutraException">A key has too many levels.</exception>
    public SettingsNode.Mapping ToTree() => new(MembersOf(Keys.Select(key => new Leaf(NamesOf(key), key.Text())), depth: 0));

    /// <exception cref="LutraException">A key cannot be a variable, or two keys would be the same one.</exception>
    public SortedDictionary<string, string> ToVariables() =>
        new(ByVariable().ToDictionary(static each => each.Key, static each => each.Value.Text()), StringComparer.Ordinal);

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
