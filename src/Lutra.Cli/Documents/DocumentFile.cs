using System.Buffers;
using System.Text;
using System.Text.Unicode;
using Lutra.Abstractions.Text;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Copies;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Documents;

internal enum DocumentFormat
{
    Json,
    Yaml,
    Env,
}

/// <summary>Reads and writes settings files in all formats.</summary>
internal static class DocumentFile
{
    /// <param name="path">A file, or - for standard input.</param>
    /// <param name="format">Null: by the file's name, or else by its first line.</param>
    public static async Task<SettingsDocument> ReadAsync(string path, DocumentFormat? format, CancellationToken cancellationToken)
    {
        format ??= FormatOfName(path);
        var content = await ReadUtf8Async(path, cancellationToken);
        return ExportFormats.IsResponse(content) ? throw NoSettings(path) : Parse(path, content, utf8 => Read(utf8, format));
    }

    /// <summary>Reads YAML or JSON that does not become keys.</summary>
    public static async Task<SettingsNode> ReadTreeAsync(string path, CancellationToken cancellationToken)
    {
        var text = await ReadTextAsync(path, cancellationToken);
        return (FormatOfName(path) ?? FormatOfText(text)) == DocumentFormat.Json
            ? JsonSettings.ReadTree(Encoding.UTF8.GetBytes(text))
            : YamlSettings.ReadTree(text);
    }

    public static async Task<string> ReadTextAsync(string path, CancellationToken cancellationToken) =>
        Parse(path, await ReadUtf8Async(path, cancellationToken), Decode);

    /// <summary>Names the file if its encoding may be why it cannot be parsed.</summary>
    public static T Parse<T>(string path, byte[] content, Func<byte[], T> parse)
    {
        try
        {
            return parse(content);
        }
        catch (LutraException fault) when (!Utf8.IsValid(content))
        {
            throw InputFile.Unreadable(path, fault);
        }
    }

    public static SettingsDocument Read(byte[] utf8, DocumentFormat? format)
    {
        // Windows editors leave other encodings in the comments of JSON files, and .NET reads those.
        if (format == DocumentFormat.Json)
            return JsonSettings.Read(utf8);
        var text = Decode(utf8);
        return (format ?? FormatOfText(text)) switch
        {
            DocumentFormat.Json => JsonSettings.Read(utf8),
            DocumentFormat.Yaml => new SettingsDocument(YamlSettings.ReadTree(text)),
            _ => EnvSettings.Read(text),
        };
    }

    public static DocumentFormat FormatOf(string path, byte[] utf8) => FormatOfName(path) ?? FormatOfText(Parse(path, utf8, Decode));

    /// <param name="typed">Write JSON with booleans and numbers.</param>
    public static string Write(StoredSettings stored, DocumentFormat format, bool typed = false) => format switch
    {
        DocumentFormat.Json => Encoding.UTF8.GetString(JsonSettings.Write(stored.ToTree(), indented: true, typed)),
        DocumentFormat.Yaml => YamlSettings.Write(stored.ToTree()),
        _ => EnvSettings.Write(stored.ToVariables()),
    };

    private static async Task<byte[]> ReadUtf8Async(string path, CancellationToken cancellationToken)
    {
        try
        {
            await using var input = InputFile.Open(path);
            var text = await InputFile.ReadTextAsync(input, cancellationToken);
            return await InputFile.ReadAllAsync(text, "The document", cancellationToken);
        }
        catch (Exception fault)
            when (fault is IOException or UnauthorizedAccessException or InvalidDataException or DecoderFallbackException)
        {
            throw InputFile.Unreadable(path, fault);
        }
    }

    private static string Decode(byte[] utf8)
    {
        var text = new char[utf8.Length];
        return Utf8.ToUtf16(utf8, text, out var read, out var written, replaceInvalidSequences: false) == OperationStatus.Done
            ? new string(text, 0, written)
            : throw SettingsDocument.Fault(utf8.AsSpan(0, read).Count((byte)'\n') + 1, $"{TextInput.NotUtf8}.");
    }

    private static DocumentFormat? FormatOfName(string path) => Path.GetExtension(path).ToLowerInvariant() switch
    {
        ".json" or ".jsonc" => DocumentFormat.Json,
        ".yaml" or ".yml" => DocumentFormat.Yaml,
        ".env" => DocumentFormat.Env,
        _ when Path.GetFileName(path).StartsWith(".env.", StringComparison.OrdinalIgnoreCase) => DocumentFormat.Env,
        ".jsonl" => throw NoSettings(path),

        // Some of these would pass for a .env file, but quote differently.
        ".toml" or ".ini" or ".properties" or ".xml" => throw new LutraException(
            LutraError.InvalidArgument,
            $"{FileNames.Show(path)} is not JSON, YAML or .env. Convert it, or store it as one value: lutra put KEY - < FILE"),
        _ => null,
    };

    private static LutraException NoSettings(string path) =>
        new(LutraError.InvalidArgument, $"{FileNames.Show(path)} seems to be an export. Use: lutra import");

    private static DocumentFormat FormatOfText(string text)
    {
        foreach (var whole in text.AsSpan().EnumerateLines())
        {
            var line = whole.TrimStart();
            if (line is ['{' or '[', ..] or ['/', '/' or '*', ..])
                return DocumentFormat.Json;
            if (line is [not '#', ..])
                return EnvSettings.Assignment().IsMatch(line) ? DocumentFormat.Env : DocumentFormat.Yaml;
        }

        return DocumentFormat.Yaml;
    }
}
