using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Shell.Verbs;

/// <summary>A command of the shell.</summary>
/// <param name="Names">The name, followed by its aliases.</param>
/// <param name="Usage">Such as "put &lt;key&gt; &lt;value&gt;".</param>
/// <param name="TakesKeys">The arguments are keys, which can be completed.</param>
/// <param name="RunAsync">Receives the arguments. Returns null if they are invalid.</param>
internal sealed record Verb(
    string[] Names, string Usage, string Help, Func<ShellContext, IReadOnlyList<string>, CancellationToken, Task<ExitCode>?> RunAsync, bool TakesKeys = false)
{
    /// <summary>Further explanation and examples, in lines of at most 78 characters.</summary>
    public string Details { get; init; } = "";

    /// <summary>The arguments that can be completed.</summary>
    public IReadOnlyList<string> Words { get; init; } = [];
}
