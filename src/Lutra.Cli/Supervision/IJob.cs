using Lutra.Cli.Output;

namespace Lutra.Cli.Supervision;

/// <summary>One run of a command, with the processes that it starts. Disposing it leaves those that remain to themselves.</summary>
internal interface IJob : IDisposable
{
    /// <summary>Completes when the command's own process has ended.</summary>
    Task<JobExit> Exited { get; }

    /// <summary>Whether all its processes have ended.</summary>
    bool IsGone { get; }

    /// <summary>Passes on a signal that this process received.</summary>
    void Forward(int signal);

    /// <summary>Has the job terminated at this <see cref="Environment.TickCount64"/>, even if this process is stopped then.</summary>
    void SetDeadline(long terminateAt);

    /// <summary>Runs a line of shell code with the job's environment, and returns whether it succeeded while the command ran.</summary>
    Task<bool> CheckAsync(string line, TimeSpan timeout);

    /// <summary>Asks the command alone to end.</summary>
    void TerminateCommand();

    /// <summary>Asks all its processes to end, unless they were asked before.</summary>
    void Terminate();

    void Kill();
}

/// <param name="Signal">The signal that killed the command, or 0.</param>
/// <param name="HadTerminal">The command was in the foreground, so that only its group received Ctrl+C.</param>
internal readonly record struct JobExit(ExitCode Code, int Signal = 0, bool HadTerminal = false)
{
    public static JobExit KilledBy(int signal) => new((ExitCode)(128 + signal), signal);
}
