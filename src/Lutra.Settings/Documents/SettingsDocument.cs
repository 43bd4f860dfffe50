using System.Text;

namespace Lutra.Settings.Documents;

/// <param name="Path">The key without its prefix.</param>
/// <param name="Source">See <see cref="SettingsNode.Scalar.Source"/>. A YAML alias has the source of its anchor.</param>
internal readonly record struct Setting(string Path, string Value, long Line, Range Source);

/// <summary>The keys and values that a file asks for.</summary>
internal sealed class SettingsDocument
{
    public const int KeysMax = 4096;

    /// <summary>Bounds a file, and what it expands to. No node can be set to accept a larger request.</summary>
    public const int SizeBytesMax = 16 * 1024 * 1024;

    private readonly List<Setting> settings = [];
    private readonly HashSet<string> arrays = new(StringComparer.OrdinalIgnoreCase);
    private long sizeBytes;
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

    /// <summary>The size of its paths and values.</summary>
    public long SizeBytes => sizeBytes;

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

    private void Add(string path, SettingsNode node, int depth)
    {
        SettingsNode.CheckBounds(node.Line, depth, ++nodes);
        sizeBytes += Encoding.UTF8.GetByteCount(path) + Encoding.UTF8.GetByteCount((node as SettingsNode.Scalar)?.Text ?? "");
        if (sizeBytes > SizeBytesMax)
            throw Fault(node.Line, $"the keys and values have more than {SizeBytesMax >> 20} MiB.", LutraError.TooLarge);

        // Removing the last element of a YAML list leaves a null.
        if (node is SettingsNode.Sequence or SettingsNode.Scalar { Text: null })
            arrays.Add(SettingNames.Configuration(path));
        switch (node)
        {
            case SettingsNode.Scalar when settings.Count == KeysMax:
                throw Fault(node.Line, $"a document can have at most {KeysMax} keys. Split it by prefix.", LutraError.TooLarge);
            case SettingsNode.Scalar scalar:
                settings.Add(new Setting(path, scalar.Text ?? "", node.Line, scalar.Source));
                break;
            case SettingsNode.Sequence sequence:
                for (var index = 0; index < sequence.Items.Count; index++)
                    Add($"{path}/{index}", sequence.Items[index], depth + 1);
                break;
            case SettingsNode.Mapping mapping:
                AddMembers(path, mapping, depth);
                break;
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
                Add(path, value, depth);
            else if (name.Contains('/', StringComparison.Ordinal) && !SettingNames.MayHaveSlash(name, depth))
                throw Fault(value.Line, $"the name {SettingNames.Quote(name)} contains '/', which separates names. Nest or rename it.");
            else if (IsEnvironment)
                Add(SettingNames.PathOfVariable(name), value, depth + 1);
            else
                Add(path is null ? name : $"{path}/{SettingNames.Escape(name)}", value, depth + 1);
        }
    }
}
