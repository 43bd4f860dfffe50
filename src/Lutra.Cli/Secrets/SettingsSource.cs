using System.Text;
using System.Text.RegularExpressions;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Documents;

namespace Lutra.Cli.Secrets;

/// <summary>The text of a settings file, in which values can be replaced without changing its comments, layout or encoding.</summary>
internal sealed partial class SettingsSource
{
    private readonly DocumentFormat format;
    private readonly Encoding encoding;
    private readonly byte[] byteOrderMark;
    private readonly byte[] utf8;

    /// <param name="format">Null: by the file's name, or else by its first line.</param>
    public SettingsSource(string path, byte[] content, DocumentFormat? format)
    {
        (encoding, var markBytes) = TextFormat.Detect(content);
        byteOrderMark = content[..markBytes];
        utf8 = Transcode(content[markBytes..], encoding, TextFormat.Utf8);
        this.format = format ?? DocumentFile.FormatOf(path, utf8);
        Settings = DocumentFile.Read(utf8, this.format).Settings;
    }

    public IReadOnlyList<Setting> Settings { get; }

    // JSON's offsets count bytes, and its comments need not be UTF-8. Latin-1 has one character for each byte.
    private Encoding OffsetEncoding => format == DocumentFormat.Json ? Encoding.Latin1 : TextFormat.Utf8;

    /// <summary>Returns the new content of the file.</summary>
    /// <param name="secrets">The new values by <see cref="Setting.Source"/>. They must need no escapes.</param>
    public byte[] Replace(IReadOnlyDictionary<Range, string> secrets)
    {
        var (text, result, copied) = (OffsetEncoding.GetString(utf8), new StringBuilder(), 0);
        foreach (var (source, secret) in secrets.OrderBy(each => each.Key.Start.Value))
        {
            result.Append(text[copied..source.Start]).Append(Spell(secret, text[source]));
            copied = source.End.Value;
        }

        var replaced = OffsetEncoding.GetBytes(result.Append(text[copied..]).ToString());
        var expected = Settings.Select(each => (each.Path, secrets.GetValueOrDefault(each.Source, each.Value)));
        return DocumentFile.Read(replaced, format).Settings.Select(each => (each.Path, each.Value)).SequenceEqual(expected)
            ? [.. byteOrderMark, .. Transcode(replaced, TextFormat.Utf8, encoding)]
            : throw new LutraException(
                LutraError.InvalidArgument, "Replacing these values would change other settings. Write each as one quoted string.");
    }

    /// <summary>Whether the content of a file in this encoding has the text anywhere, such as in a comment.</summary>
    public bool Contains(byte[] content, string text) => content.AsSpan().IndexOf(encoding.GetBytes(text)) >= 0;

    private static byte[] Transcode(byte[] bytes, Encoding from, Encoding to) => from == to ? bytes : Encoding.Convert(from, to, bytes);

    // A YAML scalar may begin with an anchor and a tag. A block may have a comment on its first line, and ends with line breaks.
    [GeneratedRegex(@"^(?<properties>(?:[&!]\S*\s+)*)(?:[|>]\S*(?<comment>[ \t]+#[^\r\n]*))?")]
    private static partial Regex YamlStart();

    private string Spell(string secret, string old)
    {
        if (format == DocumentFormat.Json)
            return $"\"{secret}\"";
        if (format == DocumentFormat.Env)
            return old is [('"' or '\'') and var quote, ..] ? $"{quote}{secret}{quote}" : secret;
        var kept = YamlStart().Match(old).Groups;
        return $"{kept["properties"]}\"{secret}\"{kept["comment"]}{old[old.TrimEnd(' ', '\t', '\r', '\n').Length..]}";
    }
}
