using Lutra.Abstractions.Text;
using Lutra.Cli.Input;

namespace Lutra.Cli.Options;

/// <summary>A file with lines <c>option = value</c>. Values may be quoted, and # starts a comment.</summary>
internal sealed class OptionFile
{
    private const long BytesMax = 1024 * 1024;

    // More would only scroll away.
    private const int ErrorsMax = 20;

    private readonly Dictionary<string, Setting> settings = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> emptyLines = new(StringComparer.Ordinal);
    private readonly string path;

    private OptionFile(string path) => this.path = path;

    /// <param name="path">A dash stands for standard input.</param>
    /// <param name="names">All valid names, each with the option that it stands for.</param>
    public static OptionFile? Read(string path, IReadOnlyDictionary<string, string> names, List<string> errors)
    {
        var file = new OptionFile(path);
        var before = errors.Count;
        try
        {
            if (path != "-" && new FileInfo(path).Length > BytesMax)
            {
                errors.Add($"--config is {path}, which is larger than {BytesMax} bytes and cannot be a settings file.");
                return null;
            }

            using var lines = path == "-" ? StandardInput.Lines : new TextInput(File.OpenRead(path), path);
            for (var number = 1; errors.Count - before < ErrorsMax && lines.ReadLine() is { } line; number++)
                file.Add(line.Trim(), number, names, errors);
        }
        catch (LutraException unreadable)
        {
            errors.Add(unreadable.Message);
            return null;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            errors.Add($"--config is {path}, which cannot be read: {fault.Message}");
            return null;
        }

        if (errors.Count - before == ErrorsMax)
            errors.Add($"{path} may have more errors; the rest was not read.");
        return file;
    }

    public Setting? Find(string name) => settings.GetValueOrDefault(name);

    /// <summary>Where the option has no value, which counts as not set; or null.</summary>
    public string? FindEmpty(string name) => emptyLines.GetValueOrDefault(name);

    /// <summary>The option that a line sets; null for a comment or an invalid line.</summary>
    public static string? OptionIn(string line, IReadOnlyDictionary<string, string> names) =>
        line.Split('=', 2) is [var name, _] ? names.GetValueOrDefault(Normalise(name.Trim())) : null;

    /// <summary>The value in a line that sets an option; null if it is empty or invalid.</summary>
    public static string? ValueIn(string line) => Value(line.Split('=', 2)[1].Trim()) is { Length: > 0 } value ? value : null;

    private void Add(string line, int number, IReadOnlyDictionary<string, string> names, List<string> errors)
    {
        if (line.Length == 0 || line[0] == '#')
            return;
        var equals = line.IndexOf('=', StringComparison.Ordinal);
        if (equals <= 0)
        {
            errors.Add($"{Origin()} is \"{line}\", but must have the form: option = value");
            return;
        }

        var given = line[..equals].Trim();
        if (!names.TryGetValue(Normalise(given), out var name))
        {
            errors.Add($"{Origin()} sets \"{given}\", but there is no such option.");
            return;
        }

        if (Value(line[(equals + 1)..].Trim()) is not { } value)
            errors.Add($"{Origin()}: the value of \"{given}\" has a quote that is not closed, or text after the closing quote.");
        else if (value.Length == 0)
            emptyLines[name] = $"\"{given}\" in {Origin()}";
        else if (!settings.TryAdd(name, new Setting(value, Origin())))
            errors.Add($"{Origin()} sets \"{given}\" again (first in {settings[name].Origin}).");

        string Origin() => $"{path} line {number}";
    }

    // Accepts --peer-addr, peer_addr and LUTRA_PEER_ADDR for peer-addr.
    private static string Normalise(string name)
    {
        const string prefix = "LUTRA_";
        name = name.TrimStart('-');
        return name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..].Replace('_', '-').ToLowerInvariant() : name.Replace('_', '-');
    }

    /// <summary>Removes quotes and the comment. Returns null for an unclosed quote.</summary>
    private static string? Value(string text)
    {
        if (text is not ['"' or '\'', ..])
        {
            // A # within a word is part of the value.
            for (var at = 0; at < text.Length; at++)
            {
                if (text[at] == '#' && (at == 0 || char.IsWhiteSpace(text[at - 1])))
                    return text[..at].TrimEnd();
            }

            return text;
        }

        var end = text.IndexOf(text[0], 1);
        if (end < 0)
            return null;
        var rest = text.AsSpan(end + 1).TrimStart();
        return rest.IsEmpty || rest[0] == '#' ? text[1..end] : null;
    }
}
