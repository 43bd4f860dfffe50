using System.Text;
using System.Text.RegularExpressions;
using Lutra.Abstractions.Text;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Commands.Secrets;

/// <summary>The text of a settings file, in which values can be replaced without changing its comments, layout or encoding.</summary>
internal sealed partial class SettingsSource
{
    private readonly DocumentFormat format;
    private readonly Encoding encoding;
    private readonly byte[] utf8;
    private string[]? lines;

    /// <param name="format">Null: by the file's name, or else by its first line.</param>
    public SettingsSource(string path, byte[] content, DocumentFormat? format)
    {
        try
        {
            encoding = TextInput.EncodingOf(content);
            utf8 = Transcode(content[encoding.Preamble.Length..], encoding, TextFormat.Utf8);
        }
        catch (Exception fault) when (fault is InvalidDataException or DecoderFallbackException)
        {
            throw InputFile.Unreadable(path, fault);
        }

        this.format = format ?? DocumentFile.FormatOf(path, utf8);
        Settings = WithNulls(DocumentFile.Parse(path, utf8, text => DocumentFile.Read(text, this.format)));
    }

    public IReadOnlyList<Setting> Settings { get; }

    public bool IsEnvironment => format == DocumentFormat.Env;

    // JSON's offsets count bytes, and its comments need not be UTF-8. Latin-1 has one character for each byte.
    private Encoding OffsetEncoding => format == DocumentFormat.Json ? Encoding.Latin1 : TextFormat.Utf8;

    /// <summary>Returns the new content of the file.</summary>
    /// <param name="values">The new values by <see cref="Setting.Source"/>.</param>
    public byte[] Replace(IReadOnlyDictionary<Range, string> values)
    {
        var (text, result, copied) = (OffsetEncoding.GetString(utf8), new StringBuilder(), 0);
        foreach (var (source, value) in values.OrderBy(each => each.Key.Start.Value))
        {
            result.Append(text[copied..source.Start]).Append(Spell(value, text[source]));
            copied = source.End.Value;
        }

        var replaced = OffsetEncoding.GetBytes(result.Append(text[copied..]).ToString());
        var expected = Settings.Select(each => (each.Path, values.GetValueOrDefault(each.Source, each.Value)));
        return WithNulls(DocumentFile.Read(replaced, format)).Select(each => (each.Path, each.Value)).SequenceEqual(expected)
            ? [.. encoding.Preamble, .. Transcode(replaced, TextFormat.Utf8, encoding)]
            : throw new LutraException(
                LutraError.InvalidArgument, "Replacing these values would change other settings. Write each as one quoted string.");
    }

    /// <summary>Whether the content of a file in this encoding has the text anywhere, such as in a comment.</summary>
    public bool Contains(byte[] content, string text) => content.AsSpan().IndexOf(encoding.GetBytes(text)) >= 0;

    /// <summary>Whether a comment or an unused anchor stands where the value should begin, as an unquoted password can.</summary>
    public bool MayBeMisread(Setting setting)
    {
        if (format == DocumentFormat.Json)
            return false;
        lines ??= TextFormat.Utf8.GetString(utf8).ReplaceLineEndings("\n").Split('\n');
        var line = lines.ElementAtOrDefault((int)setting.Line - 1) ?? "";
        return setting.Value.Length == 0
            ? CommentOrAnchor().IsMatch(line)
            : !IsEnvironment && CommentOrAnchor().Match(line).Value.EndsWith('&') && Settings.Count(SharesValue) == 1;

        bool SharesValue(Setting other) => other.Source.Equals(setting.Source);
    }

    // A password that begins with # reads as a null.
    private static Setting[] WithNulls(SettingsDocument document) => [.. document.Settings, .. document.Nulls];

    // People put a space after the # of a comment.
    [GeneratedRegex(@"[:=-][ \t]+[#&](?=\S)")]
    private static partial Regex CommentOrAnchor();

    [GeneratedRegex(@"[""\\\p{Cc}\u2028\u2029\uFEFF\uFFFE\uFFFF]")]
    private static partial Regex NeedsEscape();

    // JSON and YAML share these escapes. A JSON writer would also escape surrogates, which YAML does not allow.
    private static string Escape(string value) => NeedsEscape().Replace(value, found => found.Value switch
    {
        "\"" or "\\" => $"\\{found.Value}",
        "\n" => "\\n",
        _ => $"\\u{(int)found.Value[0]:x4}",
    });

    private static byte[] Transcode(byte[] bytes, Encoding from, Encoding to) =>
        from.CodePage == to.CodePage ? bytes : Encoding.Convert(from, to, bytes);

    // A YAML scalar may begin with an anchor and a tag. A block may have a comment on its first line, and ends with line breaks.
    [GeneratedRegex(@"^(?<properties>(?:[&!]\S*\s+)*)(?:[|>]\S*(?<comment>[ \t]+#[^\r\n]*))?")]
    private static partial Regex YamlStart();

    private string Spell(string value, string old)
    {
        if (format == DocumentFormat.Json)
            return OffsetEncoding.GetString(TextFormat.Utf8.GetBytes($"\"{Escape(value)}\""));
        if (IsEnvironment)
        {
            var quoted = EnvSettings.Quote(value);
            return quoted == value && old is [('"' or '\'') and var quote, ..] ? $"{quote}{value}{quote}" : quoted;
        }

        var kept = YamlStart().Match(old).Groups;
        return $"{kept["properties"]}\"{Escape(value)}\"{kept["comment"]}{old[old.TrimEnd(' ', '\t', '\r', '\n').Length..]}";
    }
}
