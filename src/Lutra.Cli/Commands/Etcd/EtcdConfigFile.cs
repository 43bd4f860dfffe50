using Lutra.Abstractions.Text;
using Lutra.Cli.Documents;
using Lutra.Cli.Options;
using Lutra.Node.Model.Options;
using YamlDotNet.Core;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>Reads etcd's <c>--config-file</c>, which is YAML or JSON.</summary>
internal sealed class EtcdConfigFile
{
    private const long BytesMax = 1024 * 1024;

    // More would only scroll away.
    private const int ErrorsMax = 20;
    private const int ShownMax = 200;
    private const string Discovery = "discovery-config";
    private const char NoBreakSpace = '\u00a0';

    // Maps whose options have a prefix on the command line.
    private static readonly Dictionary<string, string> sections = new(StringComparer.Ordinal)
    {
        ["client-transport-security"] = "",
        ["peer-transport-security"] = "peer-",
        ["socket-options"] = "socket-",
    };

    private readonly Dictionary<string, Setting> given = new(StringComparer.Ordinal);
    private readonly List<string> faults = [];
    private readonly List<string> notes = [];
    private readonly string path;
    private string text = "";

    private EtcdConfigFile(string path) => this.path = path;

    /// <summary>Returns the options by name. Adds an error for each invalid one.</summary>
    public static Dictionary<string, Setting> Read(string path, List<string> notes, List<string> errors)
    {
        var file = new EtcdConfigFile(path);
        try
        {
            file.Load();
        }
        catch (YamlException invalid)
        {
            file.faults.Add(file.FindInvisibleFault() ?? $"{path} line {invalid.Start.Line} is not valid YAML: {invalid.Message.TrimEnd('.')}.");
        }
        catch (LutraException unreadable)
        {
            file.faults.Add($"--config-file: {unreadable.Message}");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            file.faults.Add($"--config-file is {path}, which cannot be read: {fault.Message}");
        }

        notes.AddRange(file.notes.Take(ErrorsMax));
        errors.AddRange(file.faults.Take(ErrorsMax));
        if (file.faults.Count > ErrorsMax)
            errors.Add($"{path} has more errors.");
        return file.given;
    }

    private void Load()
    {
        using var bytes = File.OpenRead(path);
        if (bytes.CanSeek && bytes.Length > BytesMax)
        {
            faults.Add($"--config-file is {path}, which is larger than {BytesMax} bytes and cannot be a settings file.");
            return;
        }

        using var reader = new TextInput(bytes, path);
        text = reader.ReadToEnd();
        using var yaml = new StringReader(text);
        switch (YamlValue.Read(yaml))
        {
            case null or YamlText { IsNull: true }:
                break;
            case YamlMap root:
                foreach (var (name, value) in root.Entries)
                    AddOptionOrSection(name, value);
                break;
            case var other:
                faults.Add($"{path} line {other.Line} must have the form \"name: value\".");
                break;
        }
    }

    // The parser may name another line and another reason for blanks that YAML does not take as such.
    private string? FindInvisibleFault()
    {
        var number = 0;
        foreach (var line in text.AsSpan().EnumerateLines())
        {
            number++;
            var written = line.TrimStart();
            if (written.IsEmpty || written[0] == '#')
                continue;
            if (line.TrimStart(' ')[0] == '\t')
                return $"{path} line {number} is indented with a tab: YAML needs spaces.";
            if (line.TrimStart(' ')[0] == NoBreakSpace || line.Contains([':', NoBreakSpace], StringComparison.Ordinal))
                return $"{path} line {number} has a no-break space (U+00A0): YAML needs an ordinary one.";
        }

        return null;
    }

    private void AddOptionOrSection(YamlText name, YamlValue value)
    {
        if (name.Text == Discovery && value is YamlMap discovery)
            discovery.Entries.ToList().ForEach(entry => Add(InDiscovery(entry.Name.Text), entry.Name.Line, entry.Value));
        else if (!sections.TryGetValue(name.Text, out var prefix))
            Add(name.Text, name.Line, value);
        else if (value is YamlMap section)
            section.Entries.ToList().ForEach(entry => Add(InSection(prefix, entry.Name.Text), entry.Name.Line, entry.Value));
        else if (value is not YamlText { IsNull: true })
            faults.Add($"{path} line {value.Line}: \"{name.Text}\" must be a map of options.");
    }

    private void Add(string name, long line, YamlValue value)
    {
        var origin = $"{path} line {line}";
        if (EtcdFlags.Find(name.ToLowerInvariant()) is not { } flag)
            notes.Add($"{origin} sets \"{Shorten(name)}\", which is not an option and is ignored, as in etcd.");
        else if (TextOf(flag, value) is { } text)
            Set(flag.Name, new Setting(text, origin));
        else if (flag.IsRetired)
            notes.Add($"{origin} sets \"{name}\", which has no effect: etcd ignores it too.");
        else
            faults.Add($"{origin}: \"{name}\" must be a string or a list of strings.");
    }

    private void Set(string name, Setting value)
    {
        if (given.Remove(name, out var earlier))
            notes.Add($"{value.Origin} sets \"{name}\" again, which replaces {earlier.Origin}.");
        if (value.Text.Length > 0)
            given[name] = value;
    }

    private static string? TextOf(EtcdFlag flag, YamlValue value) => value switch
    {
        YamlText { IsNull: true } => "",
        YamlText { Truth: { } truth } when flag.IsSwitch => truth ? "true" : "false",
        YamlText { IsPlain: true } number when flag.Kind == EtcdValue.Number => number.Text.Replace("_", "", StringComparison.Ordinal),

        // Go stores durations as nanoseconds.
        YamlText { IsPlain: true } number when flag.Kind == EtcdValue.Duration && SettingNumber.TryParse(number.Text, out var nanoseconds) && nanoseconds > 0 => $"{nanoseconds}ns",
        YamlText other => other.Text,
        YamlList list when list.Items.All(item => item is YamlText) => string.Join(',', list.Items.Cast<YamlText>().Select(item => item.Text)),
        _ => null,
    };

    private static string InSection(string prefix, string name) => name switch
    {
        "allowed-cn" or "allowed-hostname" => $"{(prefix.Length > 0 ? prefix : "client-")}cert-{name}",
        _ => prefix + name,
    };

    // Ignoring these would start a cluster of one node.
    private static string InDiscovery(string name) => name is "token" or "endpoints" ? $"discovery-{name}" : $"{Discovery}.{name}";

    private static string Shorten(string text) => text.Length <= ShownMax ? text : $"{text[..ShownMax]}...";
}
