using System.Globalization;
using System.Text;
using Spectre.Console.Rendering;

namespace Lutra.Cli.Commands.Shell.Editing;

/// <summary>Draws the prompt and the line, which may wrap over several rows.</summary>
internal sealed class LineRenderer(IShellTerminal terminal)
{
    private string prompt = "";
    private int cursorRow;

    /// <summary>The width of a text in columns. Looking up each character would take seconds for a large paste.</summary>
    public static int Cells(string text) => text.AsSpan().ContainsAnyExceptInRange(' ', '~') ? new Segment(text).CellCount() : text.Length;

    public void Begin(string asked)
    {
        prompt = asked;
        cursorRow = 0;
        terminal.Write(prompt);
    }

    public void Draw(string line, int cursor)
    {
        // Recalled or pasted control characters must not reach the terminal.
        var shown = Visible(line);
        var drawn = new StringBuilder(ToStart());
        drawn.Append("\e[J").Append(prompt).Append(shown);
        var (row, column) = Position(prompt + shown);
        if (column == 0 && row > 0)
            drawn.Append(" \r"); // The terminal waits at the right edge until something follows.
        var (wantedRow, wantedColumn) = Position(prompt + Visible(line[..cursor]));
        if (row > wantedRow)
            drawn.Append(CultureInfo.InvariantCulture, $"\e[{row - wantedRow}A");
        drawn.Append('\r');
        if (wantedColumn > 0)
            drawn.Append(CultureInfo.InvariantCulture, $"\e[{wantedColumn}C");
        cursorRow = wantedRow;
        terminal.Write(drawn.ToString());
    }

    /// <summary>Moves below the line and returns its text.</summary>
    public string End(string line, string mark)
    {
        Draw(line, line.Length);
        terminal.Write(mark + "\n");
        cursorRow = 0;
        return prompt + Visible(line) + mark;
    }

    public void Erase()
    {
        terminal.Write(ToStart() + "\e[J");
        cursorRow = 0;
    }

    /// <summary>Call after the terminal was cleared.</summary>
    public void Forget() => cursorRow = 0;

    private string ToStart() => cursorRow > 0 ? $"\e[{cursorRow}A\r" : "\r";

    private static string Visible(string line) => line.Any(char.IsControl) ? string.Concat(line.Select(letter => char.IsControl(letter) ? '·' : letter)) : line;

    private (int Row, int Column) Position(string text)
    {
        var cells = Cells(text);
        return (cells / terminal.Width, cells % terminal.Width);
    }
}
