using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lutra.Settings.Rollouts;

/// <summary>A local copy of a program's stored keys, from which it can start during an outage. docs/formats.md describes it.</summary>
/// <param name="cannotSave">Gets the reason, once for each series of failures.</param>
internal sealed partial class SettingsFile(string path, string[] prefixes, Action<string> cannotSave)
{
    private const int FormatVersion = 1;
    private const int SizeBytesMax = 128 * 1024 * 1024;

    private bool hasFailed;

    public Content? TryRead(out string? fault)
    {
        try
        {
            using var file = OpenForReading();
            var content = file.Length <= SizeBytesMax ? JsonSerializer.Deserialize(file, Json.Default.Content) : null;
            if (content is not { Version: FormatVersion } || content.Layers.Any(layer => layer is null || layer.Keys.ContainsValue(null!)))
                throw new JsonException();
            fault = content.Layers.Select(layer => layer.Prefix).SequenceEqual(prefixes) ? null : "It is for other prefixes.";
            return fault is null ? content : null;
        }
        catch (Exception failure) when (failure is JsonException or IOException or UnauthorizedAccessException)
        {
            fault = failure is JsonException ? "It is damaged, or has an unknown format." : failure.Message;
            return null;
        }
    }

    /// <summary>A failure is only reported, since it must not stop the program.</summary>
    public bool TryWrite(DateTimeOffset saved, Layer[] layers)
    {
        try
        {
            if (HasOtherContent())
                throw new IOException("It is not a fallback file. Delete it, or name another file.");

            Replace(JsonSerializer.SerializeToUtf8Bytes(new(FormatVersion, saved, layers), Json.Default.Content));
            hasFailed = false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!hasFailed)
                cannotSave(failure.Message);
            hasFailed = true;
        }

        return !hasFailed;
    }

    // The option is easily mistaken for one that reads a settings file.
    private bool HasOtherContent()
    {
        if (!File.Exists(path))
            return false;
        var expected = """{"version":"""u8;
        var start = new byte[expected.Length];
        using var file = OpenForReading();
        return !expected.StartsWith(start.AsSpan(0, file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)));
    }

    private FileStream OpenForReading() => new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    // Replicas on one machine may share the file, so each needs a temporary name of its own.
    private void Replace(byte[] content)
    {
        var full = Path.GetFullPath(path);
        var target = new FileInfo(full).LinkTarget is null ? full : File.ResolveLinkTarget(full, returnFinalTarget: true)!.FullName;
        var temporary = $"{target}.{Guid.NewGuid():N}";
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, Options = FileOptions.WriteThrough };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        if (Path.GetDirectoryName(target) is var directory && !Directory.Exists(directory))
            throw new IOException($"The directory {directory} does not exist.");
        try
        {
            using (var file = new FileStream(temporary, options))
                file.Write(content);
            File.Move(temporary, target, overwrite: true);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    internal sealed record Content(int Version, DateTimeOffset Saved, Layer[] Layers);

    /// <param name="Keys">Without the prefix, and with secrets still encrypted.</param>
    internal sealed record Layer(string Prefix, Dictionary<string, string> Keys);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(Content))]
    private sealed partial class Json : JsonSerializerContext;
}
