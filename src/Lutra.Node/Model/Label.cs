using System.Globalization;

namespace Lutra.Node.Model;

/// <summary>
/// The id that users give a node (<c>--id</c>): a positive integer or a name. It names the node's folder, so it only contains characters
/// that every file system accepts. Integers sort before names.
/// </summary>
internal sealed record Label : IComparable<Label>
{
    public const int LengthMax = 64;

    private readonly ulong? number;

    private Label(string text, ulong? number)
    {
        Text = text;
        this.number = number;
    }

    public string Text { get; }

    /// <summary>The value of an integer id; null for a name.</summary>
    public ulong? Number => number;

    /// <summary>Returns null and the reason if <paramref name="text"/> is not a valid id.</summary>
    public static Label? TryParse(string text, out string? error)
    {
        error = Fault(text);
        if (error is not null)
            return null;
        if (!text.All(char.IsAsciiDigit))
            return new Label(text, null);
        if (text[0] == '0')
            error = "an integer id must be positive, without leading zeros";
        else if (!ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            error = $"an integer id must be at most {ulong.MaxValue}";
        else
            return new Label(text, number);
        return null;
    }

    /// <exception cref="FormatException">The text is not a valid id.</exception>
    public static Label Parse(string text) => TryParse(text, out var error) ?? throw new FormatException(
        $"'{text}' is not a valid id: {error}.");

    public int CompareTo(Label? other) => (number, other?.number) switch
    {
        _ when other is null => 1,
        ({ } mine, { } theirs) => mine.CompareTo(theirs),
        ({ }, null) => -1,
        (null, { }) => 1,
        _ => string.CompareOrdinal(Text, other.Text),
    };

    public override string ToString() => Text;

    private static string? Fault(string text)
    {
        if (text.Length is 0 or > LengthMax)
            return $"an id must have from 1 to {LengthMax} characters";
        if (!char.IsAsciiLetterOrDigit(text[0]))
            return "an id must start with a letter or a digit";
        foreach (var character in text)
        {
            if (!char.IsAsciiLetterOrDigit(character) && character is not ('.' or '_' or '-'))
                return "an id can contain only letters, digits, '.', '_' and '-'";
        }
        return null;
    }
}
