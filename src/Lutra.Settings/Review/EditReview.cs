using System.Text.Json;
using System.Text.RegularExpressions;
using Lutra.Abstractions.Text;
using Lutra.Settings.Documents;

namespace Lutra.Settings.Review;

/// <summary>Reviews values that a person has edited, in <c>lutra edit</c> or in the console.</summary>
/// <param name="findYamlFault">Null in an embedded server, which has no YAML library.</param>
internal sealed partial class EditReview(Func<string, string?>? findYamlFault)
{
    private static readonly JsonDocumentOptions Strict = new() { MaxDepth = 1024 };

    private static readonly JsonDocumentOptions AsInSettingsFiles =
        Strict with { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    private enum Language
    {
        Text,
        Json,
        Yaml,
    }

    /// <summary>Reviews the edit of one key for all that is not its syntax.</summary>
    public static async Task<ChangeReview> OfKeyAsync(ILutraClient store, KeyDifference edit, CancellationToken cancellationToken)
    {
        var change = ReviewedChange.Of([edit], [], []);
        var (name, secret, _) = change.Written[0];
        var beside = edit.Before is null || secret is not null
            ? await StoredNeighbours.ReadAsync(store, StoredNeighbours.FolderOf([name]), secret is not null, default, cancellationToken)
            : [];
        return new ChangeReview(ChangeSource.Author).Add(change, beside.Where(key => key.Name != name));
    }

    /// <summary>Adds a mistake if the edit breaks JSON or YAML. A value that was invalid before, such as a template, has none.</summary>
    public void CheckSyntax(ChangeReview review, KeyDifference edit)
    {
        if (edit.After is not { } edited || (edit.Before is null && edited.Value.IsEmpty) || SecretForm.IsMarked(edited.Text()))
            return;
        var (name, before, after) = (edited.KeyText(), edit.Before?.Text().TrimStart('\ufeff') ?? "", edited.Text().TrimStart('\ufeff'));
        var oldLanguage = LanguageOf(name, before);
        var language = oldLanguage == Language.Text ? LanguageOf(name, after) : oldLanguage;
        if (before.Length > 0 && !SecretForm.IsMarked(before) && FaultOf(oldLanguage, before) is not null)
            return;
        if (FaultOf(language, after) is { } fault)
            Add($"is not valid {$"{language}".ToUpperInvariant()}, so programs may fail to read it. {PrintableText.Of(fault)}");
        else if (oldLanguage == Language.Json && JsonFaultOf(before, Strict) is null && JsonFaultOf(after, Strict) is { } extension)
            Add($"was strict JSON. Many programs refuse comments and trailing commas. {extension}");

        void Add(string predicate) => review.Add(SettingsMistakes.Syntax, $"{SettingNames.Quote(name)} {predicate}");
    }

    private static Language LanguageOf(string name, string text) => Path.GetExtension(name).ToLowerInvariant() switch
    {
        ".json" or ".jsonc" => Language.Json,
        ".yaml" or ".yml" => Language.Yaml,
        _ when JsonStart().IsMatch(text) => Language.Json,
        _ when text.TrimStart() is ['{' or '[' or '/', ..] && JsonFaultOf(text, AsInSettingsFiles) is null => Language.Json,
        _ when text.Split('\n', StringSplitOptions.TrimEntries).Where(line => line is [not '#', ..]).Take(2).ToArray() is [var first, _]
            && YamlStart().IsMatch(first) => Language.Yaml,
        _ => Language.Text,
    };

    private string? FaultOf(Language language, string text) => language switch
    {
        Language.Json => JsonFaultOf(text, AsInSettingsFiles),
        Language.Yaml => findYamlFault?.Invoke(text),
        _ => null,
    };

    // The parser's message may quote the text.
    private static string? JsonFaultOf(string json, JsonDocumentOptions options)
    {
        try
        {
            using var parsed = JsonDocument.Parse(json, options);
            return null;
        }
        catch (JsonException invalid)
        {
            return $"See line {invalid.LineNumber + 1}.";
        }
    }

    // A template of a log line, such as "[{Level}] {Message}", is no JSON.
    [GeneratedRegex("""\A\s*(\{|\[|\[\s*\{)\s*["]""", RegexOptions.ExplicitCapture)]
    private static partial Regex JsonStart();

    [GeneratedRegex("""\A(---|-|["']?[\w./-]+["']?:)( |\z)""", RegexOptions.ExplicitCapture)]
    private static partial Regex YamlStart();
}
