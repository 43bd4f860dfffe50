using System.Runtime.InteropServices;
using Lutra.Cli.Client;
using Lutra.Cli.Commands.Shell.Editing;
using Lutra.Cli.Commands.Shell.Verbs;
using Lutra.Cli.Output;
using Lutra.Client;

namespace Lutra.Cli.Commands.Shell;

/// <summary>
/// Reads and runs commands from a terminal or a pipe. Used by <c>lutra shell</c>, <c>lutra dev</c> and the prompt of a node.
/// </summary>
internal sealed class ShellSession
{
    /// <param name="Banner">Printed at the start if there is a terminal.</param>
    /// <param name="WaitsForWrites">False: a put prints a ticket at once and its result later.</param>
    internal sealed record Setup(ILutraClient Client, ShellWording Wording, Func<string, ILutraClient> Connect, IReadOnlyList<string> Banner, bool WaitsForWrites)
    {
        public IReadOnlyList<Verb> ExtraVerbs { get; init; } = [];

        /// <summary>The commands of the command line, and their connection to the prompt's servers. Null: there are only verbs.</summary>
        public (ProgramCommands Commands, Func<LutraClientOptions> Connection)? Program { get; init; }
    }

    private readonly ShellContext context;
    private readonly Interpreter interpreter;
    private readonly Tickets? tickets;
    private readonly LineEditor? editor;
    private readonly TextReader input;
    private readonly Lock gate = new();
    private CancellationTokenSource? running;
    private int linesRead;

    private ShellSession(Setup setup, IShellTerminal? terminal, TextReader input, History history, IShellOutput? output)
    {
        this.input = input;
        ShellCompletion? completion = null;
        editor = terminal is null ? null : new LineEditor(terminal, history, line => completion!.Complete(line));
        output ??= editor is null ? new PipeOutput() : new EditorOutput(editor);
        tickets = setup.WaitsForWrites ? null : new Tickets(output);
        context = new ShellContext(setup.Wording, output, setup.Connect) { Client = setup.Client, Tickets = tickets, History = history.Lines };
        interpreter = new Interpreter(context, setup.ExtraVerbs, setup.Program);
        completion = new ShellCompletion(interpreter, context);
        if (editor is not null)
        {
            foreach (var line in setup.Banner)
                output.WriteLine(line);
        }
    }

    /// <summary>Whether any command was read. Without one, the input is /dev/null, as under a service manager.</summary>
    public bool WasUsed { get; private set; }

    public static ShellSession OnConsole(Setup setup) => Console.IsInputRedirected || Console.IsOutputRedirected
        ? new ShellSession(setup, null, Console.In, new History(null), null)
        : new ShellSession(setup, new ConsoleTerminal(), TextReader.Null, new History(Editing.History.DefaultPath()), null);

    /// <summary>Runs on a terminal.</summary>
    internal static ShellSession On(Setup setup, IShellTerminal terminal, History history) => new(setup, terminal, TextReader.Null, history, null);

    /// <summary>Runs lines from a reader.</summary>
    internal static ShellSession On(Setup setup, TextReader input, IShellOutput output) => new(setup, null, input, new History(null), output);

    /// <summary>Redraws the screen after a resize. Thread-safe.</summary>
    public void Repaint() => editor?.Repaint();

    /// <summary>Returns the exit code of the first failed command. Blocks while it waits for input.</summary>
    public ExitCode Run(CancellationToken cancellationToken)
    {
        try
        {
            return RunAll(cancellationToken);
        }
        catch (StandardOutputException closed)
        {
            return ErrorOutput.Report(closed);
        }
    }

    private ExitCode RunAll(CancellationToken cancellationToken)
    {
        var code = ExitCode.Ok;
        using var interrupt = editor is null ? null : PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
        try
        {
            while (!interpreter.HasEnded && !cancellationToken.IsCancellationRequested && ReadCommand(out var lineNumber) is { } line)
            {
                if (line.AsSpan().Trim().IsEmpty)
                    continue;
                WasUsed = true;
                var ended = RunCommand(line, cancellationToken);
                if (editor is null && ended is not (ExitCode.Ok or ExitCode.NotFound or ExitCode.CompareFailed))
                    context.Refuse(ended, $"  in line {lineNumber}: {Shorten(line)}");
                code = code == ExitCode.Ok ? ended : code;
            }
        }
        catch (LutraException unreadable)
        {
            // The input is not text, so it cannot be continued after this line.
            WasUsed = true;
            code = code == ExitCode.Ok ? context.Fail(ErrorOutput.ExitCodeOf(unreadable), unreadable.Message) : code;
        }

        if (context.Queued is { } forgotten && (forgotten.Count > 0 || context.HasRefusedCommand))
        {
            var missing = context.Fail(ExitCode.Error, $"the input ended within a transaction, so its {forgotten.Count} commands were not run; end it with commit");
            code = code == ExitCode.Ok ? missing : code;
        }

        tickets?.AllCompletedAsync().GetAwaiter().GetResult();
        context.Watches.EndAll();
        if (interpreter.HasEnded && context.Wording.Goodbye is { } goodbye)
            context.WriteLine(goodbye);
        return code == ExitCode.Ok ? tickets?.Code ?? code : code;
    }

    private static string Shorten(string line)
    {
        const int lengthMax = 60;
        return ResultWriter.Text(line.Length <= lengthMax ? line : line[..lengthMax] + "...");
    }

    private ExitCode RunCommand(string line, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        lock (gate)
            running = stop;
        try
        {
            return interpreter.RunAsync(line, stop.Token).GetAwaiter().GetResult();
        }
        finally
        {
            lock (gate)
                running = null;
        }
    }

    /// <summary>Reads a line, or several if a quote spans them. Returns null at the end of the input.</summary>
    private string? ReadCommand(out int lineNumber)
    {
        var line = ReadLine(context.Queued is { } queued ? $"lutra ({queued.Count})> " : "lutra> ");
        lineNumber = linesRead;
        while (line is not null && WordSplitter.HasOpenQuote(line) && line.Length < LineBuffer.LengthMax)
        {
            if (ReadLine("...... ") is not { } more)
                return line;
            if (more.Length == 0 && editor is not null)
                return "";
            line = $"{line}\n{more}";
        }

        return line;
    }

    private string? ReadLine(string prompt)
    {
        linesRead++;
        return editor is null ? input.ReadLine() : editor.ReadLine(prompt);
    }

    // Cancels the running command and keeps the shell.
    private void Interrupt(PosixSignalContext signal)
    {
        signal.Cancel = true;
        editor?.DropPaste();
        lock (gate)
            running?.Cancel();
    }
}
