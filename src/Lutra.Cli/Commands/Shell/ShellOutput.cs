using Lutra.Abstractions.Text;
using Lutra.Cli.Commands.Shell.Editing;

namespace Lutra.Cli.Commands.Shell;

/// <summary>The output of a shell. Thread-safe.</summary>
internal interface IShellOutput
{
    void WriteLine(string line);

    void WriteError(string line);
}

/// <summary>Results go to standard output, errors to standard error.</summary>
internal sealed class PipeOutput : IShellOutput
{
    private readonly Lock gate = new();

    public void WriteLine(string line)
    {
        lock (gate)
            Console.Out.WriteLine(line);
    }

    public void WriteError(string line)
    {
        lock (gate)
            Console.Error.WriteLine(line);
    }
}

/// <summary>Prints above the line that is being edited.</summary>
internal sealed class EditorOutput(LineEditor editor) : IShellOutput
{
    private readonly bool hasColour = string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR"));

    public void WriteLine(string line) => editor.Show(PrintableText.Of(line, keepsLines: true));

    /// <summary>Prints the text up to the first colon in red, unless NO_COLOR is set.</summary>
    public void WriteError(string line)
    {
        line = PrintableText.Of(line, keepsLines: true);
        var end = line.IndexOf(':', StringComparison.Ordinal) + 1;
        editor.Show(hasColour ? $"\e[31m{line[..end]}\e[0m{line[end..]}" : line);
    }
}
