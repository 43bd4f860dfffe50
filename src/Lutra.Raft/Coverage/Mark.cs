using System.ComponentModel;

namespace Lutra.Raft;

/// <summary>In how many seeds of the simulator a coverage point should be hit.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum MarkClass
{
    /// <summary>In more than one of ten.</summary>
    Common,

    /// <summary>In more than one of a thousand.</summary>
    Rare,

    /// <summary>In about one of fifty thousand, or only when something is broken on purpose.</summary>
    VeryRare,
}

/// <summary>
/// A coverage point: a place in the code that tests must reach, such as "this rare event happened". Each project lists its own in a class
/// named CoveragePoints, and the simulator reports those that were never hit. They change nothing. Outside of the simulator they are off,
/// and the JIT removes them from the code.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Mark(MarkClass expected)
{
    /// <summary>The switch of the process (<see cref="AppContext"/>) that turns coverage points on. Read once, at the first one.</summary>
    public const string Switch = "Lutra.Marks";

    private static readonly bool IsOn = AppContext.TryGetSwitch(Switch, out var isOn) && isOn;

    public MarkClass Expected { get; } = expected;

    public void Hit()
    {
        if (IsOn)
            MarkSheet.OfThisThread?.Add(this);
    }

    public void HitIf(bool happened)
    {
        if (IsOn && happened)
            MarkSheet.OfThisThread?.Add(this);
    }
}
