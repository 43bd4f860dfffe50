using System.Text.Json.Serialization;
using Lutra.Settings.Copies;
using Lutra.Settings.Diffs;
using Lutra.Settings.Review;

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
[JsonSerializable(typeof(ImportVerdict))]
[JsonSerializable(typeof(MistakeView[]))]
[JsonSerializable(typeof(FilePiece))]
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(KeyEntry[]))]
[JsonSerializable(typeof(SearchPage))]
[JsonSerializable(typeof(LockList))]
[JsonSerializable(typeof(LeaseList))]
internal sealed partial class ConsoleJson : JsonSerializerContext;

internal sealed record DifferenceView(
    IReadOnlyList<IReadOnlyList<DiffLine>> Hunks, IReadOnlyList<string> Notes, int Removed, int Added, bool IsCut);

/// <param name="Kind">The name that allows it.</param>
internal sealed record MistakeView(string Kind, string Text)
{
    public static MistakeView[] Of(ChangeReview review) =>
        [.. review.Mistakes.Select(mistake => new MistakeView(MistakeNames.Of(mistake.Kind), mistake.Text))];
}

/// <param name="Spared">The keys of services and state machines among the deletions.</param>
internal sealed record ImportVerdict(MistakeView[] Mistakes, IReadOnlyList<byte[]> Spared);

/// <param name="Text">Null unless it is a settings file.</param>
/// <param name="Records">The indexes of the keys that are records of services.</param>
internal sealed record FilePiece(
    IReadOnlyList<ImportedKey> Keys, IReadOnlyList<int> Records, IReadOnlyList<string> Notes, string? Text = null);

/// <param name="Preview">The beginning of the value.</param>
/// <param name="Match">The part of the value that a search has found, with secrets masked.</param>
internal sealed record KeyEntry(
    ReadOnlyMemory<byte> Key, long Revision, long CreateRevision, long Lease, int Size, byte[] Preview, string? Match)
{
    private const int PreviewBytes = 160;

    public static KeyEntry Of(KeyValue found, TextSearch? search = null) => new(
        found.Key.ToArray(), found.ModRevision.Value, found.CreateRevision.Value, found.Lease, found.Value.Length,
        found.Value[..Math.Min(PreviewBytes, found.Value.Length)].ToArray(), search?.Excerpt(found, masks: true));
}

/// <param name="Next">Where the next page begins; null at the end.</param>
internal sealed record SearchPage(IReadOnlyList<KeyEntry> Entries, int Scanned, long ScannedBytes, byte[]? Next);

/// <param name="Scanned">The number of keys with a lease, which is what the list has cost.</param>
internal sealed record LockList(IReadOnlyList<KeyEntry> Entries, bool IsComplete, long Scanned);

internal sealed record LeaseList(IReadOnlyList<LeaseView> Leases, int Total);

/// <param name="Total">The number of its keys, including the <paramref name="Hidden"/> ones, which the caller may not read.</param>
internal sealed record LeaseView(long Lease, long Ttl, long GrantedTtl, IReadOnlyList<byte[]> Keys, bool HasMore, long Total, long Hidden);

internal sealed record SyntaxVerdict(string? Fault);

internal sealed record CopyPreview(
    long Revision, int SourceKeys, int Unchanged, IReadOnlyList<string> Notes, MistakeView[] Mistakes, ChangeList Writes);
