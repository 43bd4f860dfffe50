using Lutra.Cli.Options;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Etcd;

/// <summary>Collects the options of <c>lutra serve</c> that etcd's options stand for.</summary>
internal sealed class EtcdSettings(List<string> errors)
{
    public LutraNodeOptions Node { get; set; } = new() { Mode = NodeMode.Etcd };

    /// <summary>Options as they were written, until <see cref="EtcdBounds"/> or <see cref="ParseTexts"/> has read them.</summary>
    public Dictionary<OptionInfo, Setting> Texts { get; } = [];

    /// <summary>Options whose meaning depends on others, by etcd's names.</summary>
    public Dictionary<string, Setting> Related { get; } = new(StringComparer.Ordinal);

    /// <summary>Lines for the log about options without an effect.</summary>
    public List<string> Notes { get; } = [];

    public List<string> Warnings { get; } = [];

    public int LearnersMax { get; set; } = 1;

    public bool Has(OptionInfo option) => Node.Values.Has(option);

    /// <param name="origin">Null: it stays the same.</param>
    public void Set<T>(OptionInfo<T> option, T value, string? origin = null) =>
        Node = Node with { Values = Node.Values.With(option, value, origin ?? Node.OriginOf(option)) };

    public void Remove(OptionInfo option) => Node = Node with { Values = Node.Values.Without(option) };

    /// <summary>Reads the remaining texts as <c>lutra serve</c> does.</summary>
    public void ParseTexts()
    {
        foreach (var (option, given) in Texts)
            Node = Node with { Values = Node.Values.WithParsed(option, given.Text, given.Origin, errors) };
        Texts.Clear();
    }

    public void Refuse(string fault) => errors.Add(fault);

    public void Note(string line) => Notes.Add(line);
}
