using System.Text;
using Lutra.Abstractions.Text;
using Lutra.Settings.Diffs;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Output;

/// <summary>Writes what changed within values to standard output: the changed lines of the first keys, and one line for others.</summary>
/// <param name="keysInDetail">How many keys get their changed lines.</param>
/// <param name="option">The option that shows more, if there is one.</param>
internal sealed class DiffView(DiffLimits limits, int keysInDetail, string? option)
{
    /// <summary>A value up to this size is shown whole in a list.</summary>
    public const int ShortValueBytes = 40;

    public const int ListedKeys = 20;

    private const int ExcerptContext = 16;
    private const string Indent = "    ";

    private long keys;

    public bool IsWhole => limits == DiffLimits.None;

    /// <summary>For every change of every key, also in a pipe. It masks nothing.</summary>
    public static DiffView Whole() => new(DiffLimits.None, int.MaxValue, null);

    /// <summary>Null unless people read the output, because scripts rely on a line for each key.</summary>
    public static DiffView? OnTerminal(int lines, string? option, int keysInDetail = ListedKeys) =>
        Console.IsOutputRedirected ? null : new DiffView(new DiffLimits(lines), keysInDetail, option);

    /// <inheritdoc cref="OnTerminal"/>
    public static DiffView? ForPreview(TextWriter text, bool isDryRun) => Console.IsOutputRedirected || text != Console.Out ? null
        : isDryRun ? new DiffView(new DiffLimits(Lines: 10_000, LineLength: 10_000), int.MaxValue, null)
        : OnTerminal(lines: 20, "--dry-run");

    /// <summary>A key as a table or a preview shows it: on a terminal, with its secrets masked.</summary>
    /// <param name="names">The names that decide whether it is masked, a line for each; null shows secrets.</param>
    public static KeyValue Masked(KeyValue key, string? names) => Console.IsOutputRedirected || names is null ? key : Hide(key, names);

    /// <summary>Like <see cref="Masked(KeyValue, string?)"/>, for only the first characters of the value.</summary>
    public static ReadOnlyMemory<byte> MaskedStart(KeyValue key, string? names, int length)
    {
        if (Console.IsOutputRedirected || names is null)
            return key.Value[..Math.Min(key.Value.Length, length)];
        var text = key.Text();
        var start = SecretMask.HideStart(names, text, length);
        return text.StartsWith(start, StringComparison.Ordinal) ? MaskedStart(key, names: null, length) : Encoding.UTF8.GetBytes(start);
    }

    /// <summary>A change as the JSON or plain output of a preview has it, with its secrets masked.</summary>
    /// <inheritdoc cref="Masked(KeyValue, string?)" path="/param"/>
    public static KeyDifference Masked(KeyDifference change, string? names)
    {
        if (names is null)
            return change;

        // Whatever its name, a plain value that replaces an encrypted one is a secret.
        var (before, after) = change;
        names = new[] { before, after }.Any(each => each is not null && SecretForm.IsMarked(each.Text())) ? "secret" : names;
        return new(before is null ? null : Hide(before, names), after is null ? null : Hide(after, names));
    }

    /// <returns>False, with nothing written, if the values themselves on one line say as much.</returns>
    public bool TryWrite(string heading, KeyValue? before, KeyValue? after) =>
        TryWrite(heading, $"{before?.KeyText()}\n{after?.KeyText()}", before, after);

    /// <inheritdoc cref="TryWrite(string, KeyValue?, KeyValue?)"/>
    public bool TryWrite(string heading, string? names, KeyValue? before, KeyValue? after)
    {
        var oldValue = (before?.Value ?? default).Span;
        var newValue = (after?.Value ?? default).Span;
        var isPlain = before is null || after is null || (IsShort(oldValue) && IsShort(newValue));
        if (oldValue.SequenceEqual(newValue) || (isPlain && !IsWhole))
            return false;
        Write(heading, names, oldValue, newValue);
        return true;
    }

    /// <param name="names">The names that decide whether the values are masked, a line for each; null shows secrets.</param>
    public void Write(string heading, string? names, ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        var diff = ValueDiff.Of(before, after, limits, IsWhole ? null : names);
        if (++keys > keysInDetail)
        {
            Console.Out.WriteLine($"{heading}  {Excerpt(diff)}");
            return;
        }

        Console.Out.WriteLine(heading.TrimEnd());
        foreach (var line in LinesOf(diff))
            (ResultWriter.HasColour ? StandardStreams.RawOut : Console.Out).WriteLine(Indent + line);
    }

    /// <summary>The first change, on one line.</summary>
    internal static string Excerpt(ValueDiff diff)
    {
        if (diff.Hunks.Count == 0)
            return string.Join(' ', diff.Notes);
        var sides = diff.Hunks[0].SkipWhile(line => line.Sign == ' ').TakeWhile(line => line.Sign != ' ').DistinctBy(line => line.Sign);
        var (text, shown) = sides.ToArray() switch
        {
            [var only] => ($"{only.Sign} {Excerpt(only)}", 1),
            var both => (string.Join(" -> ", both.Select(Excerpt)), 2),
        };
        var places = diff.Hunks[0].Max(line => line.Parts.Count(part => part.Kind == DiffPartKind.Changed));
        return diff.Removed + diff.Added > shown ? $"{text}  (-{diff.Removed} +{diff.Added} lines)"
            : places > 1 ? $"{text}  (and more)"
            : text;
    }

    private static string Excerpt(DiffLine line)
    {
        var same = line.Parts.TakeWhile(part => part.Kind != DiffPartKind.Changed).ToArray();
        var lead = string.Concat(same.Select(part => part.Text)).TrimStart().EnumerateRunes().ToArray();
        var rest = string.Concat(line.Parts.Skip(same.Length).Select(part => part.Text));
        var text = (lead.Length > ExcerptContext ? "…" : "") + string.Concat(lead.TakeLast(ExcerptContext)) + rest;
        return PrintableText.Shorten(text.TrimStart(), 2 * ExcerptContext);
    }

    private IEnumerable<string> LinesOf(ValueDiff diff)
    {
        var width = diff.Hunks.SelectMany(hunk => hunk).Select(line => $"{line.Number}".Length).DefaultIfEmpty().Max();
        foreach (var (index, hunk) in diff.Hunks.Index())
        {
            if (index > 0)
                yield return Dim("...");
            foreach (var line in hunk)
                yield return $"{Dim($"{line.Number}".PadLeft(width))} {TextOf(line)}";
        }

        foreach (var note in diff.Notes)
            yield return note;
        if (diff is { IsCut: true, Hunks.Count: > 0 })
            yield return Dim($"... shortened from -{diff.Removed} +{diff.Added} lines{(option is null ? "" : $"; {option} shows more")}");
    }

    private static string TextOf(DiffLine line)
    {
        if (!ResultWriter.HasColour || line.Sign == ' ')
            return $"{line.Sign} {string.Concat(line.Parts.Select(part => part.Text))}";

        // Reverse video also shows a changed space. In a line that has changed as a whole, it would tell nothing.
        var marks = line.Parts.Any(part => part.Kind == DiffPartKind.Same && !string.IsNullOrWhiteSpace(part.Text));
        var parts = line.Parts.Select(part => marks && part.Kind == DiffPartKind.Changed ? $"\e[7m{part.Text}\e[27m" : part.Text);
        return $"{(line.Sign == '-' ? "\e[31m" : "\e[32m")}{line.Sign} {string.Concat(parts)}\e[0m";
    }

    private static KeyValue Hide(KeyValue key, string names)
    {
        var text = key.Text();
        var masked = SecretMask.Hide(names, text);
        return masked == text ? key : key with { Value = Encoding.UTF8.GetBytes(masked) };
    }

    private static string Dim(string text) => ResultWriter.HasColour ? $"\e[2m{text}\e[0m" : text;

    private static bool IsShort(ReadOnlySpan<byte> value) =>
        value.Length <= ShortValueBytes && !value.Contains((byte)'\n') && value.Trim((byte)' ').Length == value.Length;
}
