namespace Lutra.Recipes.StateMachines.Log;

/// <summary>A process's place in the order of seniority. Normally that is its age: the revision of its first command.</summary>
internal readonly record struct Rank(long Value)
{
    /// <summary>Releases up to 0.8.0 state no age.</summary>
    public static readonly Rank OlderRelease = new(0);

    /// <summary>The process has never submitted a command.</summary>
    public static readonly Rank Reader = new(long.MaxValue - 1);

    /// <summary>The process is in doubt, or leaving.</summary>
    public static readonly Rank Last = new(long.MaxValue);

    /// <param name="stated">The value of the batch's <see cref="NoteKind.Age"/>.</param>
    /// <param name="withCommands">The revision of the batch, if it has commands.</param>
    public static Rank Of(long? stated, Revision? withCommands) => stated switch
    {
        null => OlderRelease,
        < 0 => Last,
        0 => withCommands is { } first ? new(first.Value) : Reader,
        _ => new(stated.Value),
    };

    public bool IsBefore(Rank other) => Value < other.Value;

    public LogNote ToNote() => new(NoteKind.Age, this == Last ? -1 : this == Reader ? 0 : Value);
}
