using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Shell;

/// <summary>The state that the commands of a shell session share.</summary>
/// <param name="Connect">Creates a client for a single server, for "status SERVER".</param>
internal sealed record ShellContext(ShellWording Wording, IShellOutput Output, Func<string, ILutraClient> Connect)
{
    public required ILutraClient Client { get; set; }

    /// <summary>The operations since "begin", or null outside of a transaction.</summary>
    public List<Operation>? Queued { get; set; }

    /// <summary>A command since "begin" was refused, so the transaction must not be committed.</summary>
    public bool HasRefusedCommand { get; set; }

    /// <summary>Set if a put returns before its result is known.</summary>
    public Tickets? Tickets { get; init; }

    public Watches Watches { get; } = new(Output);

    public IReadOnlyList<string> History { get; init; } = [];

    public void WriteLine(string line) => Output.WriteLine(line);

    public ExitCode Fail(ExitCode code, string message) => Refuse(code, $"Error: {message}");

    /// <summary>Prints the line without the prefix "Error:".</summary>
    public ExitCode Refuse(ExitCode code, string line)
    {
        Output.WriteError(line);
        return code;
    }
}
