using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Lutra.Cli.Settings;

/// <summary>A value of a YAML or JSON document.</summary>
/// <param name="Line">Where it begins.</param>
internal abstract record YamlValue(long Line)
{
    // Settings are lists and maps in one map.
    private const int DepthMax = 4;

    /// <summary>Reads the first document. Returns null if there is none.</summary>
    /// <exception cref="YamlException">The text is not valid YAML, or nested too deeply.</exception>
    public static YamlValue? Read(TextReader text)
    {
        var parser = new Parser(text);
        try
        {
            parser.Consume<StreamStart>();
            return parser.TryConsume<DocumentStart>(out _) ? Read(parser, [], 0) : null;
        }
        catch (Exception broken) when (broken is InvalidOperationException or ArgumentException or IndexOutOfRangeException)
        {
            // The library reports some invalid characters in this way.
            var place = parser.Current?.End ?? Mark.Empty;
            throw new YamlException(place, place, "invalid syntax", broken);
        }
    }

    private static YamlValue Read(Parser parser, Dictionary<AnchorName, YamlValue> anchors, int depth)
    {
        var next = parser.Consume<ParsingEvent>();
        if (depth == DepthMax)
            throw new YamlException(next.Start, next.End, "the values are nested too deeply");
        if (next is AnchorAlias alias)
            return anchors.GetValueOrDefault(alias.Value) ?? throw new YamlException(next.Start, next.End, $"the anchor {alias.Value} is not defined");
        YamlValue value;
        switch (next)
        {
            case Scalar scalar:
                value = new YamlText(next.Start.Line, scalar.Value, scalar.Style == ScalarStyle.Plain);
                break;
            case SequenceStart:
                var items = new List<YamlValue>();
                while (!parser.TryConsume<SequenceEnd>(out _))
                    items.Add(Read(parser, anchors, depth + 1));
                value = new YamlList(next.Start.Line, items);
                break;
            case MappingStart:
                var entries = new List<(YamlText, YamlValue)>();
                while (!parser.TryConsume<MappingEnd>(out _))
                {
                    var key = Read(parser, anchors, depth + 1) as YamlText ?? throw new YamlException(next.Start, next.End, "a mapping key is not a string");
                    entries.Add((key, Read(parser, anchors, depth + 1)));
                }

                value = new YamlMap(next.Start.Line, entries);
                break;
            default:
                throw new YamlException(next.Start, next.End, "a value is missing");
        }

        if (next is NodeEvent { Anchor.IsEmpty: false } named)
            anchors[named.Anchor] = value;
        return value;
    }
}

/// <param name="IsPlain">It has no quotes, so it may be a number, a truth value or null.</param>
internal sealed record YamlText(long Line, string Text, bool IsPlain) : YamlValue(Line)
{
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
