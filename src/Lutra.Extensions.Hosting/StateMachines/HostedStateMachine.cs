using System.Diagnostics;
using Lutra.Recipes.StateMachines.Copy;
using Lutra.Recipes.StateMachines.Writing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Hosting.StateMachines;

/// <summary>A host's copy of a state machine, without its types.</summary>
/// <param name="Store">The service key of its store.</param>
internal sealed record HostedStateMachine(string? Store, CopyStatus Status, FinalSnapshot FinalSnapshot)
{
    private static readonly TimeSpan WarningsKept = TimeSpan.FromHours(1);
    private static readonly TimeSpan ApplyTimeMax = TimeSpan.FromMinutes(1);

    /// <summary>Why it cannot serve calls; null if it can.</summary>
    public string? Failure => Status.Current switch
    {
        { Failure: StateMachineException failure } => failure.Message,
        { Failure: { } failure } => $"The state machine '{Status.Prefix}' cannot go on. {failure.Message}",
        _ when Status.ApplyTime >= ApplyTimeMax =>
            $"The state machine '{Status.Prefix}' has been in one call of Apply for over a minute. Look for an endless loop or a wait.",
        { Loads: 0 } => $"The state machine '{Status.Prefix}' is loading.",
        _ => null,
    };

    public string? Warning => Status.Warning is { } warning && Stopwatch.GetElapsedTime(warning.At) < WarningsKept ? warning.Message : null;
}

/// <summary>Begins to load the state machines. It does not wait, because an embedded node may still need its peers to start.</summary>
internal sealed class StateMachineStarter(IServiceProvider services, StateMachineStopper stopper) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        stopper.Machines = services.GetServices<HostedStateMachine>();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
