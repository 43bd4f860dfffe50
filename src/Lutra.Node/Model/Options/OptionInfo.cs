namespace Lutra.Node.Model.Options;

/// <summary>A row of <see cref="OptionTable"/>.</summary>
internal abstract class OptionInfo
{
    private readonly string description;

    protected OptionInfo(string key, string valueName, string description)
    {
        (Key, Etcd, ValueName, this.description) = (key, key, valueName, description);
        Index = OptionTable.Add(this);
    }

    public int Index { get; }

    /// <summary>The name without dashes, as in a settings file.</summary>
    public string Key { get; }

    public string Flag => $"--{Key}";

    /// <summary>Other flags of <c>lutra serve</c> for this option.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>The name in <c>lutra etcd</c>, without dashes.</summary>
    public string Etcd { get; init; }

    /// <summary><c>lutra etcd</c> has this option, and those that need it, although etcd does not.</summary>
    public bool ExtendsEtcd { get => field || Needs is { ExtendsEtcd: true }; init; }

    /// <summary>False for the options of commands other than <c>lutra serve</c>.</summary>
    public bool IsOfNode { get; init; } = true;

    /// <summary>An earlier row without which this option is refused.</summary>
    public OptionInfo? Needs { get; init; }

    /// <summary>The .NET property; null if only the command line has the option, or no library's message mentions it.</summary>
    public string? Property { get; init; }

    /// <summary>The property of <c>LutraNodeSettings</c>, if it differs from <see cref="Property"/>.</summary>
    public string? Setting { get; init; }

    public OptionBounds? Bounds { get; init; }

    /// <summary>The placeholder of the value in the help, such as HOST:PORT.</summary>
    public string ValueName { get; }

    /// <summary>The default, as the help shows it. Needed only where its value does not say enough.</summary>
    public string? DefaultText { get => field ?? FormatDefault(); init; }

    public abstract object? BoxedDefault { get; }

    /// <summary>What <see cref="Parse"/> accepts, such as "true or false".</summary>
    public virtual string Expected => ValueName;

    public string Help => description + BoundsHelp + (DefaultText is null ? "" : $" [default: {DefaultText}]");

    private string BoundsHelp => Bounds?.OnCommandLine switch
    {
        null or { Min: 0, Max: long.MaxValue } => "",
        { Unit: OptionUnit.Duration } bounds => $". A duration must be {bounds}",
        { Unit: OptionUnit.Characters } bounds => $". Must have {bounds}",
        var bounds => $". Must be {bounds}",
    };

    /// <summary>The value of a flag, a variable or a line of a settings file; null if it is invalid or out of bounds.</summary>
    public abstract object? Parse(string text);

    /// <summary>The error if the value that a program has set is out of bounds, or null.</summary>
    public virtual string? ErrorIn(OptionValues values, OptionNames names) => null;

    /// <summary>The error for a value outside of the bounds, or null.</summary>
    public string? ErrorOf(long value, OptionNames names) => Bounds!.Contains(value) ? null : Error(value, names);

    /// <inheritdoc cref="ErrorOf(long, OptionNames)"/>
    public string? ErrorOf(TimeSpan value, OptionNames names) => Bounds!.Contains(value) ? null : Error(value, names);

    /// <summary>The error for a text whose length is outside of the bounds, or null.</summary>
    public string? ErrorOf(string value, OptionNames names) =>
        Bounds!.Contains(value.Length) ? null : $"{names[this]} is \"{value}\", but must have {Bounds}.";

    public override string ToString() => Key;

    protected abstract string? FormatDefault();

    private string Error(object value, OptionNames names) => $"{names[this]} is {value}, but must be {Bounds}.";
}

/// <summary>A row whose value is a <typeparamref name="T"/>.</summary>
/// <param name="empty">The value of an option that has no default and is not set.</param>
internal abstract class OptionInfo<T>(string key, string valueName, string description, T empty) : OptionInfo(key, valueName, description)
{
    private readonly bool hasDefault;

    public T Default { get; init => (field, hasDefault) = (value, true); } = empty;

    public sealed override object? BoxedDefault => Default;

    protected abstract string Format(T value);

    protected sealed override string? FormatDefault() => hasDefault ? Format(Default) : null;
}
