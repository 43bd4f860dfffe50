using System.Text.Json.Serialization;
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
[JsonSerializable(typeof(ReviewRequest))]
[JsonSerializable(typeof(IReadOnlyList<string>), TypeInfoPropertyName = "Notes")]
internal sealed partial class ConsoleJson : JsonSerializerContext;

/// <param name="Revision">The revision that the key must still have; 0 if it must not exist.</param>
/// <param name="Value">Null deletes the key.</param>
internal sealed record ImportedKey(byte[] Key, long Revision, byte[]? Value = null);

internal sealed record DifferenceView(
    IReadOnlyList<IReadOnlyList<DiffLine>> Hunks, IReadOnlyList<string> Notes, int Removed, int Added, bool IsCut);

/// <param name="Beside">Keys that are compared only for their spelling.</param>
internal sealed record ReviewRequest(ReviewedKey[] Written, ReviewedKey[] Replaced, ReviewedKey[] Kept, ReviewedKey[]? Beside = null);

internal sealed record SyntaxVerdict(string? Fault);

internal sealed record CopyPreview(long Revision, int SourceKeys, int Unchanged, IReadOnlyList<string> Notes, ChangeList Writes);
