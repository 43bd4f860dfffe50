using System.Text.Json.Nodes;
using Lutra.Cli.Output;

namespace Lutra.Cli.Documents;

/// <summary>One line of a preview. Its texts have no control characters.</summary>
/// <param name="Values">Called only if they are shown. One is null if the thing is created or deleted.</param>
internal sealed record PreviewedChange(char Sign, string Name, Func<(string? Before, string? After)> Values)
{
    /// <summary>Null unless this is the change of a key.</summary>
    public KeyDifference? Versions { get; private init; }

    /// <summary>The names that decide whether the values are masked, a line for each; null shows secrets.</summary>
    public string? MaskedNames { get; private init; }

    public static char SignOf(object? before, object? after) => before is null ? '+' : after is null ? '-' : '~';

    public static PreviewedChange Of(KeyDifference change, string? maskedNames) => new(
        SignOf(change.Before, change.After), ResultWriter.Text(change.Key.Span),
        () => (TextOf(change.Before, maskedNames), TextOf(change.After, maskedNames)))
    {
        Versions = change,
        MaskedNames = maskedNames,
    };

    private static string? TextOf(KeyValue? version, string? maskedNames) =>
        version is null ? null : ResultWriter.Text(DiffView.Masked(version, maskedNames).Value.Span);
}

/// <summary>Shows what applying a file, or copying keys, would change.</summary>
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
        var view = DiffView.ForPreview(text, isWhole);
        foreach (var change in changes)
        {
            var heading = $"{change.Sign} {change.Name}";
            if (++counts[change.Sign] > ChangesShown && !isWhole)
                omitted++;
            else if (!showsValues)
                text.WriteLine(heading);
            else if (view?.TryWrite(heading, change.MaskedNames, change.Versions?.Before, change.Versions?.After) is not true)
                text.WriteLine(Line(change, isWhole));
        }

        if (omitted > 0)
            text.WriteLine($"... and {Plural.Of(omitted, "more change")}; --dry-run lists all");
        text.WriteLine(counts.Values.Sum() == 0
            ? $"No changes; {unchanged} unchanged."
            : $"{counts['+']} to create, {counts['~']} to change, {counts['-']} to delete; {unchanged} unchanged.");
    }

    public static JsonObject JsonOf(
        IEnumerable<PreviewedChange> changes, int unchanged, Revision revision, bool isApplied, bool showsValues) => new()
        {
            ["revision"] = revision.Value,
            ["applied"] = isApplied,
            ["unchanged"] = unchanged,
            ["changes"] = new JsonArray(
                [.. changes.Select(each => JsonOf(DiffView.Masked(each.Versions!, showsValues ? each.MaskedNames : null), showsValues))]),
        };

    private static JsonObject JsonOf(KeyDifference change, bool showsValues)
    {
        var json = new JsonObject { ["type"] = ResultWriter.TypeOf(change) };
        ResultWriter.Bytes(json, "key", change.Key);
        if (showsValues && change.Before is { } before)
            ResultWriter.Bytes(json, "before", before.Value);
        if (showsValues && change.After is { } after)
            ResultWriter.Bytes(json, "after", after.Value);
        return json;
    }

    private static string Line(PreviewedChange change, bool isWhole)
    {
        // Long values are shown from a little before their first difference.
        var (before, after) = change.Values();
        var start = Math.Max(0, before.AsSpan().CommonPrefixLength(after) - (ValueLength / 2));
        string?[] values = [before, after];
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
