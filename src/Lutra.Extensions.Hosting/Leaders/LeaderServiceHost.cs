using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Hosting;

/// <summary>Takes part in the election of a leader service and runs it while this process leads.</summary>
/// <param name="resolve">Finds the service in the scope of a run.</param>
internal sealed class LeaderServiceHost(
    IServiceProvider services, string name, LeaderServiceOptions options, Func<IServiceProvider, ILeaderService> resolve, ILogger logger)
    : BackgroundService
{
    private readonly HoldOptions hold = new() { TimeToLive = options.TimeToLive, IsOfService = true };
    private readonly LeaderServiceFailures failures = services.GetRequiredService<LeaderServiceFailures>();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await LeadAsync(stoppingToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (LutraException failure)
            {
                logger.CannotLead(name, failure.Message);
            }

            await Task.Delay(options.RestartDelay, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task LeadAsync(CancellationToken stoppingToken)
    {
        var leadership = await services.GetStore(options.Store).Elections.CampaignAsync(name, Environment.MachineName, hold, stoppingToken).ConfigureAwait(false);
        await using (leadership.ConfigureAwait(false))
        {
            logger.Leads(name, leadership.FencingToken);
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, leadership.Lost);
            await RunAsync(leadership, ending.Token).ConfigureAwait(false);
            if (leadership.Lost.IsCancellationRequested)
                logger.LostLeadership(name, leadership.RenewalFault ?? "It was revoked, or no server responded in time.");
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
