using Lutra.Cli.Output;

namespace Lutra.Cli.Documents;

/// <summary>One line of a preview. Its texts have no control characters.</summary>
/// <param name="Before">Null if it is created.</param>
/// <param name="After">Null if it is deleted.</param>
internal sealed record PreviewedChange(string Name, string? Before, string? After)
{
    public char Sign => Before is null ? '+' : After is null ? '-' : '~';
}

/// <summary>Shows what applying a file would change.</summary>
internal static class ChangePreview
{
    // Of each kind, so that many additions cannot hide a deletion.
    private const int ChangesShown = 100;
    private const int ValueLength = 100;

    /// <param name="isWhole">Shorten neither the list nor the values.</param>
    public static void Write(TextWriter text, IEnumerable<PreviewedChange> changes, int unchanged, bool isWhole, bool showsValues = true)
    {
        var counts = new Dictionary<char, int> { ['+'] = 0, ['~'] = 0, ['-'] = 0 };
        var omitted = 0;
        foreach (var change in changes)
        {
            if (++counts[change.Sign] <= ChangesShown || isWhole)
                text.WriteLine(showsValues ? Line(change, isWhole) : $"{change.Sign} {change.Name}");
            else
                omitted++;
        }

        if (omitted > 0)
            text.WriteLine($"... and {Plural.Of(omitted, "more change")}; --dry-run lists all");
        text.WriteLine(counts.Values.Sum() == 0
            ? $"No changes; {unchanged} unchanged."
            : $"{counts['+']} to create, {counts['~']} to change, {counts['-']} to delete; {unchanged} unchanged.");
    }

    private static string Line(PreviewedChange change, bool isWhole)
    {
        // Long values are shown from a little before their first difference.
        var start = Math.Max(0, change.Before.AsSpan().CommonPrefixLength(change.After) - (ValueLength / 2));
        string?[] values = [change.Before, change.After];
        return $"{change.Sign} {change.Name} = {string.Join(" -> ", values.OfType<string>().Select(Show))}";

        string Show(string value)
        {
            if (isWhole || value.Length <= ValueLength)
                return value is "" or [' ', ..] or [.., ' '] ? $"\"{value}\"" : value;
            var end = Math.Min(value.Length, start + ValueLength);
            return $"{(start > 0 ? "..." : "")}{value[start..end]}{(end < value.Length ? "..." : "")}";
        }
    }
}
