using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lutra.Protocol.Operators;

/// <summary>Something that is wrong with a cluster, or soon will be.</summary>
/// <param name="Code">The kind of fault, one of those in docs/reference/doctor.md. Unlike the text, it never changes.</param>
/// <param name="Subject">What has the fault, such as the name of a node; null: the cluster.</param>
/// <param name="Text">What is wrong, in a sentence.</param>
/// <param name="Advice">Why it matters and what to do.</param>
/// <param name="Command">A command that helps, without placeholders; null: none.</param>
internal sealed record Finding(string Code, string? Subject, FindingLevel Level, string Text, string Advice, string? Command = null)
{
    /// <summary>For reading only: the JSON leaves out a subject that is null.</summary>
    [JsonConstructor]
    public Finding(FindingLevel level, string text, string advice, string code, string? command = null, string? subject = null)
        : this(code, subject, level, text, advice, command)
    {
    }

    /// <summary>What the log says when the finding has cleared. Without it, the finding is logged only if it lasts.</summary>
    [JsonIgnore]
    public string? Over { get; init; }

    [JsonIgnore]
    public FindingCause Cause { get; init; }

    /// <summary>Whether the finding degrades the health check of an embedded node, if it lasts.</summary>
    [JsonIgnore]
    public bool AffectsHealth => Level != FindingLevel.Note && Cause == FindingCause.Fault;
}

/// <summary>Where a finding comes from.</summary>
internal enum FindingCause
{
    /// <summary>Something in the cluster has stopped working, or soon will.</summary>
    Fault,

    /// <summary>The cluster works as it was set up, and the finding advises against that setup.</summary>
    Choice,

    /// <summary>A client or a stranger, which must not be able to degrade a node at will.</summary>
    Others,

    /// <summary>Planned work may cause it, such as a first backup, a transfer of leadership or a takeover.</summary>
    Routine,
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
