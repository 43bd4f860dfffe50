using System.Text.Json.Serialization;
using Lutra.Abstractions.Documents;
using Lutra.Server.Copies;
using Lutra.Server.Diffs;

namespace Lutra.Server.WebConsole;

/// <summary>The bodies of the console's own routes. Bytes are base64.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, UseStringEnumConverter = true, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(byte[][]), TypeInfoPropertyName = "Keys")]
[JsonSerializable(typeof(Dictionary<string, string>), TypeInfoPropertyName = "Settings")]
[JsonSerializable(typeof(ImportedKey[]))]
[JsonSerializable(typeof(DifferenceView))]
[JsonSerializable(typeof(SyntaxVerdict))]
[JsonSerializable(typeof(CopyPreview))]
[JsonSerializable(typeof(ReviewedChange))]
[JsonSerializable(typeof(MistakeView[]))]
[JsonSerializable(typeof(ExportPiece))]
[JsonSerializable(typeof(FilePiece))]
internal sealed partial class ConsoleJson : JsonSerializerContext;

internal sealed record DifferenceView(
    IReadOnlyList<IReadOnlyList<DiffLine>> Hunks, IReadOnlyList<string> Notes, int Removed, int Added, bool IsCut);

/// <param name="Kind">The name that allows it.</param>
internal sealed record MistakeView(string Kind, string Text)
{
    public static MistakeView[] Of(ChangeReview review) =>
        [.. review.Mistakes.Select(mistake => new MistakeView(MistakeNames.Of(mistake.Kind), mistake.Text))];
}

/// <param name="Last">The key after which the next piece begins; null at the end.</param>
internal sealed record ExportPiece(string Lines, long Keys, long LeftOut, byte[]? Last);

/// <param name="Text">Null unless it is a settings file.</param>
internal sealed record FilePiece(IReadOnlyList<ImportedKey> Keys, IReadOnlyList<string> Notes, string? Text = null);

internal sealed record SyntaxVerdict(string? Fault);

internal sealed record CopyPreview(
    long Revision, int SourceKeys, int Unchanged, IReadOnlyList<string> Notes, MistakeView[] Mistakes, ChangeList Writes);
