using Lutra.Cli.Output;

namespace Lutra.Cli.Supervision;

/// <summary>Runs a command, one job at a time.</summary>
internal interface ISupervisor
{
    /// <inheritdoc cref="Supervisor.Stopping"/>
    CancellationToken Stopping { get; }

    /// <inheritdoc cref="Supervisor.StopCode"/>
    ExitCode StopCode { get; }

    /// <inheritdoc cref="Supervisor.RunAsync"/>
    Task<ExitCode?> RunAsync(JobOptions options);
}
