using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lutra.Protocol;

/// <summary>Something that is wrong with a cluster, or soon will be.</summary>
/// <param name="Code">The kind of fault, one of those in docs/reference/doctor.md. Unlike the text, it never changes.</param>
/// <param name="Subject">What has the fault, such as the name of a node; null: the cluster.</param>
/// <param name="Text">What is wrong, in a sentence.</param>
/// <param name="Advice">Why it matters and what to do.</param>
/// <param name="Command">A command that helps, without placeholders; null: none.</param>
internal sealed record Finding(string Code, string? Subject, FindingLevel Level, string Text, string Advice, string? Command = null)
{
    /// <summary>For reading only: releases before 0.5.0 send no code and no subject.</summary>
    [JsonConstructor]
    public Finding(FindingLevel level, string text, string advice, string? command = null, string code = "", string? subject = null)
        : this(code, subject, level, text, advice, command)
    {
    }

    /// <summary>What the log says when the finding has cleared. Null: it is not logged.</summary>
    [JsonIgnore]
    public string? Over { get; init; }
}

/// <summary>From the worst to the least.</summary>
[JsonConverter(typeof(FindingLevelConverter))]
internal enum FindingLevel
{
    Problem,
    Warning,
    Note,
}

/// <summary>Writes a level in lower case, and reads one that a later release has added as a note.</summary>
internal sealed class FindingLevelConverter : JsonConverter<FindingLevel>
{
    public override FindingLevel Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString() switch { "problem" => FindingLevel.Problem, "warning" => FindingLevel.Warning, _ => FindingLevel.Note };

    public override void Write(Utf8JsonWriter writer, FindingLevel value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString().ToLowerInvariant());
}
