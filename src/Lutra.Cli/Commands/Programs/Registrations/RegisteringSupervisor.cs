using System.ComponentModel;
using Lutra.Cli.Output;
using Lutra.Cli.Supervision;

namespace Lutra.Cli.Commands.Programs.Registrations;

/// <summary>Registers each job while it is healthy, and has it leave before it is stopped.</summary>
internal sealed class RegisteringSupervisor(ISupervisor supervisor, ILutraClient client, RegistrationOptions service) : ISupervisor
{
    // Yielding keeps the work off the thread of a signal's handler.
    private const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    public CancellationToken Stopping => supervisor.Stopping;

    public ExitCode StopCode => supervisor.StopCode;

    public async Task<ExitCode?> RunAsync(JobOptions options)
    {
        using var leaving = new CancellationTokenSource();
        await using var keys = new RegisteredKeys(client, service.Keys);
        var started = new TaskCompletionSource<IJob>(TaskCreationOptions.RunContinuationsAsynchronously);
        var serving = ServeAsync(started.Task, keys, leaving.Token);
        try
        {
            return await supervisor.RunAsync(options with
            {
                Started = job =>
                {
                    started.SetResult(job);
                    options.Started?.Invoke(job);
                },
                BeforeStop = () =>
                {
                    leaving.Cancel();
                    return serving;
                },
            });
        }
        finally
        {
            await leaving.CancelAsync();
            await serving;
        }
    }

    // Completes when the job may be stopped.
    private async Task ServeAsync(Task<IJob> started, RegisteredKeys keys, CancellationToken leaving)
    {
        await ((Task)started).WaitAsync(leaving).ConfigureAwait(Quietly);
        if (!started.IsCompleted)
            return;
        var job = await started;
        await FollowHealthAsync(job, keys, leaving).ConfigureAwait(Quietly);
        if (await keys.LeaveAsync())
            await ((Task)job.Exited).WaitAsync(service.Delay, CancellationToken.None).ConfigureAwait(Quietly);
    }

    private async Task FollowHealthAsync(IJob job, RegisteredKeys keys, CancellationToken leaving)
    {
        for (bool? wasHealthy = null; !job.Exited.IsCompleted;)
        {
            var isHealthy = await CheckAsync(job).WaitAsync(leaving);
            if (job.Exited.IsCompleted)
                return;
            if (isHealthy != wasHealthy)
            {
                keys.SetWanted(isHealthy);
                if (!isHealthy)
                    ErrorOutput.Note($"The program is not registered until --check succeeds within {service.CheckTimeout.TotalSeconds}s.");
                else if (wasHealthy is not null)
                    ErrorOutput.Hint("The check has succeeded. Registering the program.");
            }

            wasHealthy = isHealthy;
            await Task.WhenAny(job.Exited, Task.Delay(CheckInterval, leaving));
            leaving.ThrowIfCancellationRequested();
        }
    }

    private async Task<bool> CheckAsync(IJob job)
    {
        try
        {
            return service.Check is null || await job.CheckAsync(service.Check, service.CheckTimeout);
        }
        catch (Win32Exception failure)
        {
            ErrorOutput.Note($"The check cannot be started: {failure.Message.TrimEnd('.')}.");
            return false;
        }
    }
}
