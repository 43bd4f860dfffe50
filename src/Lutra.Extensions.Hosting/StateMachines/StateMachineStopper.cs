using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Hosting.StateMachines;

/// <summary>Takes the final snapshots, after the services that submit commands have stopped and before an embedded node does.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A token source without a timer holds nothing.")]
internal sealed class StateMachineStopper : IHostedLifecycleService
{
    // The web server uses up the host's timeout if a response is still open.
    private static readonly TimeSpan Overtime = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource drained = new();
    private Task? draining;

    public IEnumerable<HostedStateMachine> Machines { get; set; } = [];

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        draining ??= Task.WhenAll(Machines.Select(machine => machine.FinalSnapshot.TakeWhileDrainingAsync(drained.Token)));
        return Task.CompletedTask;
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await drained.CancelAsync().ConfigureAwait(false);
        await (draining ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        using var limit = new CancellationTokenSource();
        using var timedOut = cancellationToken.Register(() => limit.CancelAfter(Overtime));
        await Task.WhenAll(Machines.Select(machine => machine.FinalSnapshot.TakeAsync(limit.Token))).ConfigureAwait(false);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
