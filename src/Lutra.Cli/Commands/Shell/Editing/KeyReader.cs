using System.Text;

namespace Lutra.Cli.Commands.Shell.Editing;

/// <summary>
/// Reads keys, and pasted text as a unit. In bracketed paste mode the terminal marks it with <c>ESC [ 200 ~</c> and <c>ESC [ 201 ~</c>.
/// </summary>
internal sealed class KeyReader(IShellTerminal terminal)
{
    /// <summary>Turns bracketed paste mode on.</summary>
    public const string BracketsOn = "\e[?2004h";
    public const string BracketsOff = "\e[?2004l";

    private const string PasteBegins = "[200~";
    private const string PasteEnds = "\e[201~";

    private readonly Queue<ConsoleKeyInfo> unread = new();

    public bool HasMore => unread.Count > 0 || terminal.HasKey;

    /// <summary>Waits for a key. At the start of a paste, reads all of it into <paramref name="pasted"/>.</summary>
    public ConsoleKeyInfo Read(out string? pasted)
    {
        pasted = null;
        var key = Next();
        if (key.KeyChar != '\e' || !Follows(PasteBegins))
            return key;
        pasted = Paste();
        return key;
    }

    private ConsoleKeyInfo Next() => unread.TryDequeue(out var key) ? key : terminal.ReadKey();

    /// <summary>Consumes the keys of a sequence if they follow; otherwise leaves the input unchanged.</summary>
    private bool Follows(string sequence)
    {
        var taken = new List<ConsoleKeyInfo>();
        while (taken.Count < sequence.Length && HasMore)
        {
            taken.Add(Next());
            if (taken[^1].KeyChar != sequence[taken.Count - 1])
                break;
        }

        if (taken.Count == sequence.Length && taken[^1].KeyChar == sequence[^1])
            return true;
        var later = unread.ToArray();
        unread.Clear();
        foreach (var key in taken.Concat(later))
            unread.Enqueue(key);
        return false;
    }

    /// <summary>Reads to the end of the paste. Text beyond the maximum line length is dropped.</summary>
    private string Paste()
    {
        var text = new StringBuilder();
        var matched = 0;
        while (matched < PasteEnds.Length)
        {
            var letter = Next().KeyChar;
            if (letter == PasteEnds[matched])
            {
                matched++;
                continue;
            }

            Add(text, PasteEnds.AsSpan(0, matched));
            matched = letter == PasteEnds[0] ? 1 : 0;
            if (matched == 0)
                Add(text, [letter]);
        }

        return text.ToString();
    }

    private static void Add(StringBuilder text, ReadOnlySpan<char> added)
    {
        if (text.Length + added.Length <= LineBuffer.LengthMax)
            text.Append(added);
    }
}
