namespace Lutra.Node.Model.Options;

/// <summary>
/// The vocabulary of the program that hosts a node. A message never spells an option: it looks the name up, as in
/// <c>$"Raise {names[OptionTable.Quota]}."</c>.
/// </summary>
internal sealed class OptionNames
{
    private readonly Func<OptionInfo, string> nameOf;

    private OptionNames(Func<OptionInfo, string> nameOf) => this.nameOf = nameOf;

    /// <summary>The flags of <c>lutra serve</c> and of the commands that restore a node.</summary>
    public static OptionNames Serve { get; } = new(option => option.Flag);

    /// <summary>The flags of <c>lutra etcd</c>.</summary>
    public static OptionNames Etcd { get; } = new(option => $"--{option.Etcd}");

    /// <summary>The properties of the libraries' options.</summary>
    public static OptionNames Embedded { get; } = new(option => option.Property ?? option.Setting ?? option.Key);

    /// <summary>The settings of an embedded node whose .NET host also configures its server.</summary>
    public static OptionNames Hosted { get; } = new(option => option.Setting ?? Embedded[option]);

    public bool IsEmbedded => this == Embedded || this == Hosted;

    public string this[OptionInfo option] => nameOf(option);

    public static OptionNames Of(NodeMode mode) => mode switch
    {
        NodeMode.Serve => Serve,
        NodeMode.Etcd => Etcd,
        NodeMode.Hosted => Hosted,
        _ => Embedded,
    };
}
