using Lutra.Cli.Commands.Programs;
using Lutra.Cli.Commands.Programs.Rollouts;
using Lutra.Cli.Output;
using Lutra.Cli.Supervision;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Tests.Rollouts;

/// <summary>
/// A service manager that keeps a real replica running with one version of a fake program. The program works if the database is up and
/// the variable <c>SUITS</c> contains its version.
/// </summary>
internal sealed class FakeHost : ISupervisor, IAsyncDisposable
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromMilliseconds(300);

    private readonly CancellationTokenSource stopping = new();
    private readonly FakeService service;
    private readonly int number;
    private readonly Task running;

    public FakeHost(FakeService service, int number, char version)
    {
        (this.service, this.number, Version) = (service, number, version);
        running = Task.Run(KeepRunningAsync);
    }

    public char Version { get; }

    public FakeJob? Job { get; private set; }

    public bool AwaitsRestart { get; private set; }

    public CancellationToken Stopping => stopping.Token;

    public ExitCode StopCode => ExitCode.Ok;

    public async Task<ExitCode?> RunAsync(JobOptions options)
    {
        Stopping.ThrowIfCancellationRequested();
        var value = options.Variables["SUITS"];
        using var job = new FakeJob(value, !service.IsDatabaseDown && value.Contains(Version, StringComparison.Ordinal));
        service.Rule.Started(number, job);
        Job = job;
        if (!job.Serves && !service.ProgramsHang)
            job.Kill();
        options.Started!(job);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(options.Replaced, Stopping);
        await ((Task)job.Exited).WaitAsync(ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!options.Replaced.IsCancellationRequested)
            return job.IsGone ? ExitCode.Error : ExitCode.Ok;
        if (job.Serves && !Stopping.IsCancellationRequested)
            service.Rule.StoppedByRollout(number);
        return null;
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await running;
        stopping.Dispose();
    }

    private async Task KeepRunningAsync()
    {
        while (!Stopping.IsCancellationRequested)
        {
            var hasExited = false;
            var client = StoreLink.To(service.Store, () => hasExited || service.IsStoreDown);
            var environment = new StoredEnvironment(client, ["app"], [], [], new SecretKeyRing([], ""));
            try
            {
                await Replica.RunAsync(client, environment, fallback: null, FakeService.Options, this);
            }
            catch (Exception failure) when (failure is LutraException { IsOutage: true } or OperationCanceledException)
            {
                service.Rule.Log($"{number} does not start: {failure.Message}");
            }

            hasExited = true;
            AwaitsRestart = true;
            await Task.Delay(RestartDelay, Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Poll.UntilAsync(() => !service.AreRestartsDelayed || Stopping.IsCancellationRequested);
            AwaitsRestart = false;
        }
    }
}
