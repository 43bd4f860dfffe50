using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Lutra.Cli.Documents;

/// <summary>Builds values from the events of the YAML parser, within bounds that the library's own model lacks.</summary>
internal sealed class YamlReader(Scanner scanner, int depthMax)
{
    private const int ValuesMax = 200_000;

    private readonly Parser parser = new(scanner);
    private readonly Dictionary<AnchorName, YamlValue> anchors = [];
    private int values;

    /// <returns>Null at the end of the text.</returns>
    public YamlValue? ReadDocument()
    {
        try
        {
            parser.TryConsume<StreamStart>(out _);
            parser.TryConsume<DocumentEnd>(out _);
            return parser.TryConsume<DocumentStart>(out _) ? Read(depth: 0) : null;
        }
        catch (SyntaxErrorException vague) when (vague.End == Mark.Empty || vague.Message.Contains(" tab ", StringComparison.Ordinal))
        {
            // The library gives these no position, or that of the token before.
            throw new YamlException(scanner.CurrentPosition, scanner.CurrentPosition, vague.Message, vague);
        }
        catch (Exception broken) when (broken is InvalidOperationException or ArgumentException or IndexOutOfRangeException)
        {
            // The library reports some invalid characters in this way.
            var place = parser.Current?.End ?? Mark.Empty;
            throw new YamlException(place, place, "invalid syntax", broken);
        }
    }

    private static YamlException Fault(ParsingEvent at, string reason) => new(at.Start, at.End, reason);

    private YamlValue Read(int depth)
    {
        var next = parser.Consume<ParsingEvent>();
        if (depth == depthMax)
            throw Fault(next, "the values are nested too deeply");
        if (++values > ValuesMax)
            throw Fault(next, $"there are more than {ValuesMax} values");
        var value = next switch
        {
            // The message omits the name, which may be a password that begins with an asterisk.
            AnchorAlias alias => anchors.GetValueOrDefault(alias.Value) ?? throw Fault(next, "the anchor after * is not defined"),
            Scalar scalar => new YamlText(next.Start.Line, scalar.Value, scalar.Style == ScalarStyle.Plain)
            {
                Source = (int)next.Start.Index..(int)next.End.Index,
            },
            SequenceStart => ReadList(next, depth + 1),
            MappingStart => ReadMap(next, depth + 1),
            _ => throw Fault(next, "a value is missing"),
        };
        if (next is NodeEvent { Tag: { IsEmpty: false, IsNonSpecific: false } tag })
            value = value with { Tag = tag.Value };
        if (next is NodeEvent { Anchor.IsEmpty: false } named)
            anchors[named.Anchor] = value;
        return value;
    }

    private YamlList ReadList(ParsingEvent start, int depth)
    {
        var items = new List<YamlValue>();
        while (!parser.TryConsume<SequenceEnd>(out _))
            items.Add(Read(depth));
        return new YamlList(start.Start.Line, items);
    }

    private YamlMap ReadMap(ParsingEvent start, int depth)
    {
        var entries = new List<(YamlText, YamlValue)>();
        while (!parser.TryConsume<MappingEnd>(out _))
            entries.Add((Read(depth) as YamlText ?? throw Fault(start, "a mapping key is not a string"), Read(depth)));
        return new YamlMap(start.Start.Line, entries);
    }
}
