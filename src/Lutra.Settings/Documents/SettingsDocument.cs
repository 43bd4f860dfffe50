using System.Text;

namespace Lutra.Settings.Documents;

/// <param name="Path">The key without its prefix.</param>
/// <param name="Source">See <see cref="SettingsNode.Scalar.Source"/>. A YAML alias has the source of its anchor.</param>
internal readonly record struct Setting(string Path, string Value, long Line, Range Source);

/// <summary>The keys and values that a file asks for. As in .NET's configuration, an empty list is the empty value.</summary>
internal sealed class SettingsDocument
{
    public const int KeysMax = 4096;

    /// <summary>Bounds a file, and what it expands to. No node can be set to accept a larger request.</summary>
    public const int SizeBytesMax = 16 * 1024 * 1024;

    private readonly List<Setting> settings = [];

    // These three go by the names in .NET's configuration.
    private readonly HashSet<string> arrays = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> sections = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, Setting> nulls = new(StringComparer.OrdinalIgnoreCase);
    private int nodes;

    /// <param name="isEnvironment">The names are those of environment variables.</param>
    public SettingsDocument(SettingsNode root, bool isEnvironment = false)
    {
        IsEnvironment = isEnvironment;
        if (root is not SettingsNode.Mapping mapping)
            throw Fault(root.Line, "the top level must have names with values, not a list or a single value.");
        AddMembers(null, mapping, depth: 0);
    }

    public bool IsEnvironment { get; }

    public IReadOnlyList<Setting> Settings => settings;

    /// <summary>The names that are null, and so have no key.</summary>
    public IEnumerable<Setting> Nulls => nulls.Values;

    /// <summary>The size of its paths and values.</summary>
    public long SizeBytes { get; private set; }

    public static LutraException Fault(long line, string reason, LutraError error = LutraError.InvalidArgument) =>
        new(error, $"Line {line}: {reason}");

    /// <summary>Whether the path is that of an array of the document, or lies in a numbered element of one.</summary>
    public bool IsInArray(string path)
    {
        var name = SettingNames.Configuration(path);
        var start = 0;
        foreach (var part in name.Split(':').Take(SettingsNode.DepthMax + 1))
        {
            if (start > 0 && part.Length > 0 && part.All(char.IsAsciiDigit) && arrays.Contains(name[..(start - 1)]))
                return true;
            start += part.Length + 1;
        }

        return arrays.Contains(name);
    }

    /// <summary>Whether the document has an object at this path.</summary>
    public bool IsSection(string path) => sections.Contains(SettingNames.Configuration(path));

    /// <summary>Whether the document has a null at this path, or above it.</summary>
    public bool IsNull(string path)
    {
        var (name, end) = (SettingNames.Configuration(path), -1);
        return name.Split(':').Take(SettingsNode.DepthMax + 1).Any(part => nulls.ContainsKey(name[..(end += part.Length + 1)]));
    }

    private static SettingsNode EmptyIfNull(SettingsNode node) =>
        node is SettingsNode.Scalar { Text: null } none ? none with { Text = "" } : node;

    private void Add(string path, SettingsNode node, int depth)
    {
        SettingsNode.CheckBounds(node.Line, depth, ++nodes);
        SizeBytes += Encoding.UTF8.GetByteCount(path) + Encoding.UTF8.GetByteCount((node as SettingsNode.Scalar)?.Text ?? "");
        if (SizeBytes > SizeBytesMax)
            throw Fault(node.Line, $"the keys and values have more than {SizeBytesMax >> 20} MiB.", LutraError.TooLarge);

        var name = SettingNames.Configuration(path);
        switch (node)
        {
            case SettingsNode.Scalar { Text: { } text } scalar:
                AddValue(new Setting(path, text, node.Line, scalar.Source));
                break;
            case SettingsNode.Scalar:
                nulls[name] = new Setting(path, "", node.Line, Source: default);
                break;
            case SettingsNode.Sequence sequence:
                arrays.Add(name);
                AddElements(path, sequence, depth);
                break;
            case SettingsNode.Mapping mapping:
                sections.Add(name);
                AddMembers(path, mapping, depth);
                break;
        }
    }

    private void AddValue(Setting setting) => settings.Add(settings.Count < KeysMax
        ? setting
        : throw Fault(setting.Line, $"a document can have at most {KeysMax} keys. Split it by prefix.", LutraError.TooLarge));

    private void AddElements(string path, SettingsNode.Sequence sequence, int depth)
    {
        if (sequence.Items.Count == 0)
            AddValue(new Setting(path, "", sequence.Line, Source: default));
        foreach (var (index, element) in sequence.Items.Index())
        {
            var before = settings.Count;
            Add($"{path}/{index}", EmptyIfNull(element), depth + 1);

            // Without a key, readers would move the later elements up.
            if (settings.Count == before)
                AddValue(new Setting($"{path}/{index}", "", element.Line, Source: default));
        }
    }

    private void AddMembers(string? path, SettingsNode.Mapping mapping, int depth)
    {
        var lines = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var (name, value) in mapping.Members)
        {
            if (!lines.TryAdd(name, value.Line))
                throw Fault(value.Line, $"{SettingNames.Quote(name)} is already set on line {lines[name]}.");
            if (name == SettingsNode.OwnValue && path is not null && value is SettingsNode.Scalar)
                Add(path, EmptyIfNull(value), depth);
            else if (name.Contains('/', StringComparison.Ordinal) && !SettingNames.MayHaveSlash(name, depth))
                throw Fault(value.Line, $"the name {SettingNames.Quote(name)} contains '/', which separates names. Nest or rename it.");
            else if (IsEnvironment)
                Add(SettingNames.PathOfVariable(name), value, depth + 1);
            else
                Add(path is null ? name : $"{path}/{SettingNames.Escape(name)}", value, depth + 1);
        }
    }
}
