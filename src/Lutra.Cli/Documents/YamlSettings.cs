using System.Globalization;
using System.Text.RegularExpressions;
using Lutra.Cli.Output;
using Lutra.Settings.Documents;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Lutra.Cli.Documents;

/// <summary>Settings as one YAML document. Aliases and merges are expanded; scalars other than null are not interpreted.</summary>
internal sealed partial class YamlSettings
{
    private int nodes;

    private YamlSettings()
    {
    }

    /// <exception cref="LutraException">The file is invalid or too large. The message names the line.</exception>
    public static SettingsNode ReadTree(string text)
    {
        try
        {
            using var reader = new StringReader(text);
            var documents = YamlValue.ReadAll(reader, SettingsNode.DepthMax + 2).Where(each => each is not YamlText { IsNull: true });
            return documents.Take(2).ToArray() switch
            {
                [] => new SettingsNode.Mapping([]),
                [var only] => new YamlSettings().Expand(only, only.Line, depth: 0),
                [.., var second] => throw SettingsDocument.Fault(second.Line, "a second YAML document begins. Put it in another file."),
            };
        }
        catch (YamlException invalid)
        {
            throw SettingsDocument.Fault(invalid.Start.Line, $"invalid YAML: {ResultWriter.Text(invalid.Message).TrimEnd('.')}.");
        }
    }

    public static string Write(SettingsNode root)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var emitter = new Emitter(text, EmitterSettings.Default.WithNewLine("\n"));
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart());
        Emit(emitter, root);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
        return text.ToString();
    }

    private static void Emit(Emitter emitter, SettingsNode node)
    {
        switch (node)
        {
            case SettingsNode.Scalar scalar:
                emitter.Emit(ScalarOf(scalar.Text ?? ""));
                break;
            case SettingsNode.Sequence sequence:
                emitter.Emit(new SequenceStart(default, default, isImplicit: true, SequenceStyle.Block));
                foreach (var item in sequence.Items)
                    Emit(emitter, item);
                emitter.Emit(new SequenceEnd());
                break;
            case SettingsNode.Mapping mapping:
                emitter.Emit(new MappingStart());
                foreach (var (name, value) in mapping.Members)
                {
                    emitter.Emit(ScalarOf(name));
                    Emit(emitter, value);
                }

                emitter.Emit(new MappingEnd());
                break;
        }
    }

    private static Scalar ScalarOf(string text)
    {
        var style = Unambiguous().IsMatch(text) ? ScalarStyle.Plain : IsBlock(text) ? ScalarStyle.Literal : ScalarStyle.DoubleQuoted;
        return new Scalar(default, default, text, style, isPlainImplicit: true, isQuotedImplicit: true);
    }

    // Such as a certificate.
    private static bool IsBlock(string text) =>
        text is [> ' ', ..] and not [.., '\n', '\n'] && text.Contains('\n', StringComparison.Ordinal)
        && text.All(each => each is '\n' or (>= ' ' and <= '~'));

    // What other programs read without changing its spelling, unlike no, 010 or 1.10.
    [GeneratedRegex(@"^(true|false|0|-?[1-9][0-9]{0,14}|(?!(?i:true|false|yes|no|on|off|y|n|null)\z)[A-Za-z_/][A-Za-z0-9_./:@ -]*)\z")]
    private static partial Regex Unambiguous();

    [GeneratedRegex(@"^tag:yaml\.org,2002:(str|int|float|bool|null|timestamp|map|seq)\z")]
    private static partial Regex StandardTag();

    private static bool IsMerge(YamlText name) => name is { Text: "<<", IsPlain: true };

    private SettingsNode Expand(YamlValue value, long line, int depth)
    {
        SettingsNode.CheckBounds(line, depth, ++nodes);

        // The message omits the tag, which may be a password that begins with an exclamation mark.
        if (value.Tag is { } tag && !StandardTag().IsMatch(tag))
            throw SettingsDocument.Fault(line, "the tag after ! is not supported. Put it in quotes if it is text.");
        return value switch
        {
            YamlMap map => new SettingsNode.Mapping(MembersOf(map, depth + 1)) { Line = line },
            YamlList list => new SettingsNode.Sequence([.. list.Items.Select(item => Expand(item, item.Line, depth + 1))]) { Line = line },
            YamlText text when !text.IsNull || text.Tag == "tag:yaml.org,2002:str" =>
                new SettingsNode.Scalar(text.Text, text.Source) { Line = line },
            _ => new SettingsNode.Scalar(Text: null) { Line = line },
        };
    }

    // A mapping's own names win over merged ones, and earlier merges over later ones.
    private List<(string Name, SettingsNode Value)> MembersOf(YamlMap map, int depth)
    {
        List<(string Name, SettingsNode Value)> members =
            [.. map.Entries.Where(each => !IsMerge(each.Name)).Select(each => (each.Name.Text, Expand(each.Value, each.Name.Line, depth)))];
        var names = members.Select(each => each.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var (name, value) in map.Entries.Where(each => IsMerge(each.Name)))
        {
            foreach (var source in value is YamlList { Items.Count: > 0 } list ? list.Items : [value])
            {
                var merged = Expand(source, name.Line, depth) as SettingsNode.Mapping
                    ?? throw SettingsDocument.Fault(name.Line, "<< can only merge mappings.");
                members.AddRange(merged.Members.Where(each => names.Add(each.Name)));
            }
        }

        return members;
    }
}
