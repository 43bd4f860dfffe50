using Lutra.Recipes.Failures;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Hosting.Leaders;

/// <summary>Takes part in the election of a leader service and runs it while this process leads.</summary>
/// <param name="resolve">Finds the service in the scope of a run.</param>
internal sealed class LeaderServiceHost(
    IServiceProvider services, string name, LeaderServiceOptions options, Func<IServiceProvider, ILeaderService> resolve, ILogger logger)
    : BackgroundService
{
    private readonly LeaderServiceFailures failures = services.GetRequiredService<LeaderServiceFailures>();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // A service that starts later, such as a migration, may still fail the host.
        if (services.GetService<IHostApplicationLifetime>() is { } lifetime)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStarted, stoppingToken);
            await Task.Delay(Timeout.Infinite, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!lifetime.ApplicationStarted.IsCancellationRequested)
                return;
        }

        var store = services.GetStore(options.Store);
        var reporter = new FailureReporter(
            ClientFailures.Of(store), $"The service or job '{name}' cannot run here for now.",
            $"The service or job '{name}' can run here again.", logger.Report);
        using var attempts = reporter.Track();
        var hold = new HoldOptions { TimeToLive = options.TimeToLive, IsOfService = true, Attempts = attempts };
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await LeadAsync(store, hold, stoppingToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (LutraException standby) when (standby.Error == LutraError.ReadOnly)
            {
                // The services of a standby are meant to wait until it takes over.
                attempts.Succeeded();
                logger.CannotLead(name, standby.Message);
            }
            catch (Exception failure)
            {
                // An exception that left this method would stop the host.
                attempts.Failed(failure);
            }

            await Task.Delay(options.RestartDelay, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task LeadAsync(ILutraClient store, HoldOptions hold, CancellationToken stoppingToken)
    {
        var leadership = await store.Elections.CampaignAsync(name, Environment.MachineName, hold, stoppingToken).ConfigureAwait(false);
        await using (leadership.ConfigureAwait(false))
        {
            logger.Leads(name, leadership.FencingToken);
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, leadership.Lost);
            await RunAsync(leadership, ending.Token).ConfigureAwait(false);
            if (leadership.Lost.IsCancellationRequested)
            {
                var cause = leadership.RenewalFault ?? "It was revoked, or no server responded in time.";
                logger.LostLeadership(name, cause);
                hold.Attempts!.Failed(new LutraException(LutraError.Unavailable, cause));
            }
        }
    }

    // Whatever the work throws is logged, and the work is repeated: one failure must not end it on all processes.
    private async Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
    {
        var scope = services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            try
            {
                var service = resolve(scope.ServiceProvider);

                // On a starved thread pool, the leadership may have ended before this code runs.
                cancellationToken.ThrowIfCancellationRequested();
                await service.RunAsync(leadership, cancellationToken).ConfigureAwait(false);
                failures.Clear(name);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
            }
            catch (Exception failure)
            {
                logger.WorkFailed(failure, name);
                failures.Add(name, options, failure);
            }
        }
    }
}
