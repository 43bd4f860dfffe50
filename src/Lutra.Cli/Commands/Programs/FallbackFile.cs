using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Lutra.Abstractions.Documents;
using Lutra.Cli.Output;
using Lutra.Client.Connections;
using Lutra.Server.Text;
using Lutra.Storage.Files;

namespace Lutra.Cli.Commands.Programs;

/// <summary>A local copy of a program's stored keys, from which it can start during an outage. docs/formats.md describes it.</summary>
internal sealed partial class FallbackFile(string path, StoredEnvironment environment)
{
    private const int FormatVersion = 1;
    private const int SizeBytesMax = 128 * 1024 * 1024;

    // What this process last saved or loaded.
    private StoredSettings[] known = [];
    private DateTimeOffset loadedTime;
    private bool hasFailed;

    /// <summary>Whether the store is unavailable, as opposed to refusing this client.</summary>
    public static bool IsOutage(LutraException failure) => failure.IsOutage && !HttpConnections.IsTlsRefusal(failure);

    /// <summary>Returns the saved settings. They have no revision, because the store may have been replaced since.</summary>
    /// <exception cref="LutraException">The outage, if the file cannot be used; or a secret cannot be decrypted.</exception>
    public EnvironmentState Load(LutraException outage)
    {
        var content = TryRead(out var fault)
            ?? throw new LutraException(outage.Error, $"{outage.Message} {FileNames.Show(path)} cannot be used instead. {fault}", outage);
        known = [.. content.Layers.Select(layer => layer.ToSettings())];
        loadedTime = content.Saved;
        var state = environment.Combine(Revision.None, known);
        var age = Figures.Duration(DateTimeOffset.UtcNow - content.Saved);
        ErrorOutput.Note($"Starting with the settings in {FileNames.Show(path)}, saved {age} ago. {outage.Message}");
        return state;
    }

    /// <summary>A failure is only reported, since it must not stop the program.</summary>
    public void Save(StoredSettings[] layers)
    {
        var isKnown = layers.SelectMany(layer => layer.Keys).SequenceEqual(known.SelectMany(layer => layer.Keys));
        var isFromFile = layers[0].Revision == Revision.None;
        if (!isKnown && TryWrite(new(FormatVersion, isFromFile ? loadedTime : DateTimeOffset.UtcNow, [.. layers.Select(Layer.Of)])))
            known = layers;
    }

    /// <summary>Returns an action that brings back the present content, or null if there is none.</summary>
    public Action? PrepareUndo() => TryRead(out _) is { } content ? () => TryWrite(content) : null;

    private Content? TryRead(out string? fault)
    {
        try
        {
            using var file = OpenForReading();
            var content = file.Length <= SizeBytesMax ? JsonSerializer.Deserialize(file, Json.Default.Content) : null;
            if (content is not { Version: FormatVersion } || content.Layers.Any(layer => layer is null || layer.Keys.ContainsValue(null!)))
                throw new JsonException();
            fault = content.Layers.Select(layer => layer.Prefix).SequenceEqual(environment.Folders) ? null : "It is for other prefixes.";
            return fault is null ? content : null;
        }
        catch (Exception failure) when (failure is JsonException or IOException or UnauthorizedAccessException)
        {
            fault = failure is JsonException ? "It is damaged, or has an unknown format." : failure.Message;
            return null;
        }
    }

    private bool TryWrite(Content content)
    {
        try
        {
            if (HasOtherContent())
                throw new IOException("It is not a fallback file. Delete it, or name another file.");

            // Replicas on one machine may share the file, so each needs a temporary name of its own.
            using var replacement = FileReplacement.Begin(OutputFile.ResolveLink(path), $".{Guid.NewGuid():N}");
            replacement.Append(JsonSerializer.SerializeToUtf8Bytes(content, Json.Default.Content));
            replacement.Commit();
            hasFailed = false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!hasFailed)
                ErrorOutput.Note($"The settings cannot be saved in {FileNames.Show(path)}. {failure.Message}");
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

    private sealed record Content(int Version, DateTimeOffset Saved, Layer[] Layers);

    private sealed record Layer(string Prefix, Dictionary<string, string> Keys)
    {
        // A key that is not text gives no variable.
        public static Layer Of(StoredSettings stored) => new(
            stored.Prefix,
            stored.Keys.Where(key => Utf8.IsValid(key.Key.Span) && Utf8.IsValid(key.Value.Span))
                .ToDictionary(stored.PathOf, key => key.Text()));

        public StoredSettings ToSettings() => new(
            Prefix,
            Revision.None,
            Keys.Select(key =>
                new KeyValue(Encoding.UTF8.GetBytes(Prefix + key.Key), Encoding.UTF8.GetBytes(key.Value), default, default, 0)));
    }

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(Content))]
    private sealed partial class Json : JsonSerializerContext;
}
