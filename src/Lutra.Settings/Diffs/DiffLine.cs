namespace Lutra.Settings.Diffs;

/// <param name="Sign">'-' for a removed line, '+' for an added one, and a space for context.</param>
/// <param name="Number">Counts from 1: in the old value for a removed line, and otherwise in the new one.</param>
internal sealed record DiffLine(char Sign, int Number, IReadOnlyList<DiffPart> Parts);

/// <param name="Text">Control characters other than tabs, and invisible characters, are escaped.</param>
internal readonly record struct DiffPart(DiffPartKind Kind, string Text);

internal enum DiffPartKind
{
    Same,

    /// <summary>Text that the other value lacks. It is empty where only the other value has text.</summary>
    Changed,

    /// <summary>Stands for text that is left out of a long line.</summary>
    Gap,
}

/// <param name="Lines">The lines of a value, which are compared.</param>
/// <param name="Shown">The same lines, possibly with their secrets masked.</param>
internal sealed record DiffSide(string[] Lines, string[] Shown);

/// <param name="Lines">The most changed lines to show.</param>
/// <param name="LineLength">The number of characters after which a line is cut, even if more changes follow.</param>
internal sealed record DiffLimits(int Lines = 200, int LineLength = 600)
{
    public static readonly DiffLimits None = new(int.MaxValue, int.MaxValue);
}
