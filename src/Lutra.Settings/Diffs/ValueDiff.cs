using System.Text;
using System.Text.Unicode;

namespace Lutra.Settings.Diffs;

/// <summary>The difference of two values, for people to read. Equal values have neither hunks nor notes; others have either.</summary>
/// <param name="Hunks">Runs of changed lines with their context.</param>
/// <param name="Notes">Sentences about what the lines cannot show. They never quote a value.</param>
internal sealed record ValueDiff(IReadOnlyList<IReadOnlyList<DiffLine>> Hunks, IReadOnlyList<string> Notes)
{
    private const int SizeBytesMax = 4 * 1024 * 1024;
    private const int LinesMax = 200_000;
    private const int SummarizedBytesMin = 16 * 1024;
    private const int SampleCount = 64;
    private const int SampleBytes = 12;

    /// <summary>The number of removed lines, including those that are not shown.</summary>
    public int Removed { get; private init; }

    public int Added { get; private init; }

    /// <summary>Whether the limits have hidden a change.</summary>
    public bool IsCut { get; private init; }

    /// <param name="maskedKey">The name of the key, for <see cref="SecretMask"/>; null shows secrets.</param>
    public static ValueDiff Of(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, DiffLimits? limits = null, string? maskedKey = null)
    {
        if (before.SequenceEqual(after))
            return new ValueDiff([], []);
        if (IsEncrypted(before) || IsEncrypted(after))
            return new ValueDiff([], [$"Encrypted values are not compared: {Describe(before)} -> {Describe(after)}."]);
        var sizes = $"{before.Length} -> {after.Length} bytes, first difference at offset {before.CommonPrefixLength(after)}.";
        if (IsBinary(before) || IsBinary(after))
            return new ValueDiff([], [$"Binary values: {sizes}"]);
        if (IsTooLarge(before) || IsTooLarge(after))
            return new ValueDiff([], [$"The values are too large to compare: {sizes}"]);
        if (limits != DiffLimits.None && AreUnrelated(before, after))
            return new ValueDiff([], [$"The values have little in common: {sizes}"]) { IsCut = true };
        return OfText(Encoding.UTF8.GetString(before), Encoding.UTF8.GetString(after), limits ?? new DiffLimits(), maskedKey);
    }

    private static ValueDiff OfText(string before, string after, DiffLimits limits, string? maskedKey)
    {
        // With mixed endings, the lines themselves have to show which of them changed.
        var keepsReturns = EndingOf(before) == "mixed" || EndingOf(after) == "mixed";
        var oldSide = SideOf(before, keepsReturns, maskedKey);
        var newSide = SideOf(after, keepsReturns, maskedKey);
        var differ = new BoundedDiffer();
        var blocks = differ.Compare(oldSide.Lines, newSide.Lines);
        var builder = new HunkBuilder(oldSide, newSide, differ, limits);
        return new ValueDiff(builder.Build(blocks), [.. InvisibleChanges(before, after, blocks.Count > 0)])
        {
            Removed = blocks.Sum(block => block.DeleteCountA),
            Added = blocks.Sum(block => block.InsertCountB),
            IsCut = builder.IsCut,
        };
    }

    private static IEnumerable<string> InvisibleChanges(string before, string after, bool haveLinesChanged)
    {
        if (before.StartsWith('\ufeff') != after.StartsWith('\ufeff'))
            yield return $"A byte order mark is {(after.StartsWith('\ufeff') ? "added" : "removed")}.";
        if (EndingOf(before) is { } oldEnding && EndingOf(after) is { } newEnding && oldEnding != newEnding)
            yield return $"Line endings change from {oldEnding} to {newEnding}.";
        if (before.Length > 0 && after.Length > 0 && before.EndsWith('\n') != after.EndsWith('\n'))
            yield return $"A newline at the end is {(after.EndsWith('\n') ? "added" : "removed")}.";
        if (haveLinesChanged && before.Where(each => !char.IsWhiteSpace(each)).SequenceEqual(after.Where(each => !char.IsWhiteSpace(each))))
            yield return "Only white space differs.";
    }

    private static DiffSide SideOf(string text, bool keepsReturns, string? maskedKey)
    {
        var lines = LinesOf(text, keepsReturns);
        return new DiffSide(lines, maskedKey is null ? lines : LinesOf(SecretMask.Hide(maskedKey, text), keepsReturns));
    }

    private static string[] LinesOf(string text, bool keepsReturns)
    {
        var content = text.StartsWith('\ufeff') ? text[1..] : text;
        var lines = content.Split(!keepsReturns && EndingOf(text) == "CRLF" ? "\r\n" : "\n");
        return lines[^1].Length == 0 ? lines[..^1] : lines;
    }

    private static string? EndingOf(string text) => (text.AsSpan().Count('\n'), text.AsSpan().Count("\r\n")) switch
    {
        (0, _) => null,
        (_, 0) => "LF",
        var (all, withReturn) => all == withReturn ? "CRLF" : "mixed",
    };

    /// <summary>Whether both values are long, and hardly any sample of the shorter one occurs in the other.</summary>
    private static bool AreUnrelated(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        if (Math.Min(before.Length, after.Length) < SummarizedBytesMin)
            return false;
        var shorter = WithoutLayout(before.Length <= after.Length ? before : after);
        var longer = WithoutLayout(before.Length <= after.Length ? after : before);
        var distance = shorter.Length / SampleCount;
        var found = Enumerable.Range(0, SampleCount)
            .Count(sample => longer.AsSpan().IndexOf(shorter.AsSpan(sample * distance, Math.Min(SampleBytes, distance))) >= 0);
        return found < SampleCount / 4;

        static byte[] WithoutLayout(ReadOnlySpan<byte> value) => Array.FindAll(value.ToArray(), each => each > ' ');
    }

    // Encrypting the same text twice gives different values (docs/formats.md), and a plain text on the other side is a secret.
    private static bool IsEncrypted(ReadOnlySpan<byte> value) => value.StartsWith("lutra:jwe:"u8);

    private static string Describe(ReadOnlySpan<byte> value) => IsEncrypted(value) ? "encrypted" : value.IsEmpty ? "nothing" : "plain text";

    private static bool IsBinary(ReadOnlySpan<byte> value) => value.Contains((byte)0) || !Utf8.IsValid(value);

    private static bool IsTooLarge(ReadOnlySpan<byte> value) => value.Length > SizeBytesMax || value.Count((byte)'\n') > LinesMax;
}
