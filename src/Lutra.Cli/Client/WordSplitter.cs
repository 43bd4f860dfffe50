using System.Text;

namespace Lutra.Cli.Client;

/// <summary>
/// Splits a line into words, as <c>etcdctl txn</c> does. A quote has a meaning only at the start of a word, so <c>it's</c> and
/// <c>{"debug":true}</c> stay as they are. In double quotes a backslash escapes a quote or a backslash.
/// </summary>
internal static class WordSplitter
{
    /// <summary>Enough for every operation of a transaction.</summary>
    private const int CountMax = 4096;

    /// <param name="Start">The position of its first character or quote.</param>
    /// <param name="End">The position after its last character or quote.</param>
    /// <param name="IsOpen">Its closing quote is missing.</param>
    internal readonly record struct Word(int Start, int End, string Text, char Quote, bool IsOpen);

    /// <param name="allowsComments">Ignores a line that begins with #, and the text after a single # in a line.</param>
    /// <exception cref="FormatException">A quote is not closed or is followed by text, or there are too many words.</exception>
    public static List<string> Split(string line, bool allowsComments = false)
    {
        var words = new List<string>();
        for (var word = Next(line, 0); word is { } found; word = Next(line, found.End))
        {
            if (allowsComments && IsComment(line, found, isFirst: words.Count == 0))
                break;
            if (found.IsOpen)
                throw new FormatException($"The quote {found.Quote} is not closed.");
            if (found.Quote != '\0' && found.End < line.Length && !char.IsWhiteSpace(line[found.End]))
                throw new FormatException($"Text follows the closing quote {found.Quote}. Put a space between them, or quote the whole word.");
            if (words.Count == CountMax)
                throw new FormatException($"A line can have at most {CountMax} words.");
            words.Add(found.Text);
        }

        return words;
    }

    /// <summary>Whether the line ends within quotes and continues in the next one.</summary>
    public static bool HasOpenQuote(string line)
    {
        for (var word = Next(line, 0); word is { } found; word = Next(line, found.End))
        {
            if (IsComment(line, found, isFirst: line.AsSpan(0, found.Start).IsWhiteSpace()))
                return false;
            if (found.IsOpen)
                return true;
        }

        return false;
    }

    /// <summary>Returns the next word, or null at the end of the line.</summary>
    internal static Word? Next(string line, int from)
    {
        var start = from;
        while (start < line.Length && char.IsWhiteSpace(line[start]))
            start++;
        if (start == line.Length)
            return null;
        if (line[start] is not ('"' or '\''))
        {
            var end = start;
            while (end < line.Length && !char.IsWhiteSpace(line[end]))
                end++;
            return new Word(start, end, line[start..end], '\0', IsOpen: false);
        }

        var quote = line[start];
        var text = new StringBuilder();
        for (var at = start + 1; at < line.Length; at++)
        {
            if (line[at] == quote)
                return new Word(start, at + 1, text.ToString(), quote, IsOpen: false);
            if (quote == '"' && line[at] == '\\' && at + 1 < line.Length && line[at + 1] is '\\' or '"')
                at++;
            text.Append(line[at]);
        }

        return new Word(start, line.Length, text.ToString(), quote, IsOpen: true);
    }

    // A value such as #ff0000, or a # at the end of the line, is not a comment.
    private static bool IsComment(string line, Word word, bool isFirst) =>
        word.Quote == '\0' && (isFirst ? word.Text[0] == '#' : word.Text == "#" && !line.AsSpan(word.End).IsWhiteSpace());
}
