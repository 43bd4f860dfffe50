using System.Text.Json;
using Lutra.Abstractions.Text;
using Lutra.Settings.Documents;

namespace Lutra.Settings.Review;

/// <returns>The first syntax error of a text; null if there is none.</returns>
internal delegate string? FaultFinder(string text);

/// <summary>
/// Finds the changes that break a value's JSON or YAML. A value has a language if the end of its key names one, or if it was a JSON
/// object or array. One that did not parse before, such as a template, has none.
/// </summary>
internal static class ValueSyntax
{
    private static readonly JsonDocumentOptions Strict = new() { MaxDepth = 1024 };

    private static readonly JsonDocumentOptions AsInSettingsFiles =
        Strict with { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    /// <returns>The end of a sentence about the key; null if the change breaks nothing.</returns>
    public static string? FaultOf(KeyDifference change, FaultFinder? findYamlFault)
    {
        if (change.After is not { } written || (change.Before is null && written.Value.IsEmpty) || SecretForm.IsMarked(written.Text()))
            return null;
        var (before, after) = (change.Before?.Text().TrimStart('\ufeff') ?? "", written.Text().TrimStart('\ufeff'));
        var isFirstText = before.Length == 0 || SecretForm.IsMarked(before);
        var extension = Path.GetExtension(written.KeyText()).ToLowerInvariant();
        if (extension is ".yaml" or ".yml")
        {
            var isChecked = isFirstText || findYamlFault?.Invoke(before) is null;
            return isChecked && findYamlFault?.Invoke(after) is { } fault ? Invalid("YAML", fault) : null;
        }

        var mayBeJson = extension is ".json" or ".jsonc" || before.AsSpan().TrimStart() is ['{' or '[' or '/', ..];
        if (!mayBeJson || (!isFirstText && JsonFaultOf(before) is not null))
            return null;
        if (JsonFaultOf(after) is { } invalid)
            return Invalid("JSON", invalid);
        return !isFirstText && JsonFaultOf(before, Strict) is null && JsonFaultOf(after, Strict) is { } lenient
            ? $"was strict JSON. Many programs refuse comments and trailing commas. {lenient}"
            : null;
    }

    private static string Invalid(string language, string fault) =>
        $"is not valid {language}, so programs may fail to read it. {PrintableText.Of(fault)}";

    // The parser's message may quote the text.
    private static string? JsonFaultOf(string json, JsonDocumentOptions? options = null)
    {
        try
        {
            using var parsed = JsonDocument.Parse(json, options ?? AsInSettingsFiles);
            return null;
        }
        catch (JsonException invalid)
        {
            return $"See line {invalid.LineNumber + 1}.";
        }
    }
}
