using YamlDotNet.Core;

namespace Lutra.Cli.Documents;

/// <summary>A value of a YAML or JSON document.</summary>
/// <param name="Line">Where it begins.</param>
internal abstract record YamlValue(long Line)
{
    // Settings are lists and maps in one map.
    private const int DepthMax = 4;

    /// <summary>Its explicit tag, such as <c>!secret</c>; null if it has none.</summary>
    public string? Tag { get; init; }

    /// <summary>Reads the first document. Returns null if there is none.</summary>
    /// <exception cref="YamlException">The text is not valid YAML, or too large or too deeply nested.</exception>
    public static YamlValue? Read(TextReader text) => ReadAll(text, DepthMax).FirstOrDefault();

    /// <summary>Reads the documents one by one. An alias is the same object as its anchor.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public static IEnumerable<YamlValue> ReadAll(TextReader text, int depthMax)
    {
        var reader = new YamlReader(new Scanner(text), depthMax);
        while (reader.ReadDocument() is { } document)
            yield return document;
    }
}

/// <param name="IsPlain">It has no quotes, so it may be a number, a truth value or null.</param>
internal sealed record YamlText(long Line, string Text, bool IsPlain) : YamlValue(Line)
{
    /// <summary>Its characters in the document, with its anchor, tag and quotes.</summary>
    public Range Source { get; init; }

    public bool IsNull => IsPlain && Text is "" or "~" or "null" or "Null" or "NULL";

    /// <summary>The truth value in any spelling of YAML 1.1; null if it is none.</summary>
    public bool? Truth => !IsPlain ? null : Text.ToLowerInvariant() switch
    {
        "true" or "yes" or "on" or "y" => true,
        "false" or "no" or "off" or "n" => false,
        _ => null,
    };
}

internal sealed record YamlList(long Line, IReadOnlyList<YamlValue> Items) : YamlValue(Line);

internal sealed record YamlMap(long Line, IReadOnlyList<(YamlText Name, YamlValue Value)> Entries) : YamlValue(Line);
