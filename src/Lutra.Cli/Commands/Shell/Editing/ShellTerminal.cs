using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Shell.Editing;

/// <summary>The terminal functions that the line editor uses.</summary>
internal interface IShellTerminal
{
    /// <summary>The number of columns.</summary>
    int Width { get; }

    /// <summary>Waits for the next key and does not echo it.</summary>
    ConsoleKeyInfo ReadKey();

    /// <summary>Whether more input is waiting, which then belongs to the same paste or escape sequence.</summary>
    bool HasKey { get; }

    /// <summary>Clears the shell's part of the screen and moves the cursor to its start.</summary>
    void Clear();

    /// <summary>Writes text that may contain ANSI sequences.</summary>
    void Write(string text);
}

internal sealed class ConsoleTerminal : IShellTerminal
{
    private const int WidthWhereUnknown = 80;

    public int Width => Console.WindowWidth is > 0 and var width ? width : WidthWhereUnknown;

    /// <summary>Ctrl+C is a key while a line is edited, and a signal while a command runs.</summary>
    public ConsoleKeyInfo ReadKey()
    {
        Console.TreatControlCAsInput = true;
        try
        {
            return Console.ReadKey(intercept: true);
        }
        finally
        {
            Console.TreatControlCAsInput = false;
        }
    }

    public bool HasKey => Console.KeyAvailable;

    public void Clear() => StandardStreams.RawOut.Write("\e[2J\e[H");

    public void Write(string text) => StandardStreams.RawOut.Write(text);
}
