namespace Lutra.Node.Model.Options;

/// <summary>The values that were set for rows of <see cref="OptionTable"/>. Immutable, and cheap enough to read in every request.</summary>
internal sealed class OptionValues : IEquatable<OptionValues>
{
    private readonly Entry?[] entries;

    private OptionValues(Entry?[] entries) => this.entries = entries;

    public static OptionValues Empty { get; } = new([]);

    public bool Has(OptionInfo option) => EntryOf(option) is not null;

    /// <summary>The value, or the default.</summary>
    public T Get<T>(OptionInfo<T> option) => EntryOf(option) is { } entry ? (T)entry.Value! : option.Default;

    /// <summary>The value, or null if it was not set.</summary>
    public T? Find<T>(OptionInfo<T> option)
        where T : struct => Has(option) ? Get(option) : null;

    /// <summary>Where it was set, such as "--addr", "LUTRA_ADDR" or "lutra.conf line 3"; null if it was not, or by a program.</summary>
    public string? OriginOf(OptionInfo option) => EntryOf(option)?.Origin;

    /// <param name="value">Null unsets an option that has no default.</param>
    public OptionValues With<T>(OptionInfo<T> option, T value, string? origin = null) =>
        value is null && option.Default is null ? Without(option) : Replace(option, new Entry(value, origin));

    /// <summary>Sets the value that a text stands for, or adds an error.</summary>
    public OptionValues WithParsed(OptionInfo option, string text, string origin, List<string> errors)
    {
        if (option.Parse(text) is { } value)
            return Replace(option, new Entry(value, origin));
        errors.Add($"{origin} is \"{text}\", but must be {option.Expected}.");
        return this;
    }

    public OptionValues Without(OptionInfo option) => Replace(option, null);

    public bool Equals(OptionValues? other) => other is not null && AllValues().SequenceEqual(other.AllValues());

    public override bool Equals(object? obj) => Equals(obj as OptionValues);

    public override int GetHashCode() => AllValues().Aggregate(0, HashCode.Combine);

    private IEnumerable<object?> AllValues() => OptionTable.All.Select(option => EntryOf(option)?.Value ?? option.BoxedDefault);

    private Entry? EntryOf(OptionInfo option) => option.Index < entries.Length ? entries[option.Index] : null;

    private OptionValues Replace(OptionInfo option, Entry? entry)
    {
        var copy = new Entry?[Math.Max(entries.Length, option.Index + 1)];
        entries.CopyTo(copy, 0);
        copy[option.Index] = entry;
        return new OptionValues(copy);
    }

    private sealed record Entry(object? Value, string? Origin);
}
