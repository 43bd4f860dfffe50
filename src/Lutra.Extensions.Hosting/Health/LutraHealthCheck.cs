using System.Text;
using Lutra.Extensions.Hosting.StateMachines;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Stores;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Lutra.Extensions.Hosting.Health;

/// <summary>Fails unless the store answers a read that needs a majority. Degraded if its node reports a problem or a warning.</summary>
/// <param name="ownWarnings">Those of this process about its use of the store.</param>
internal sealed class LutraHealthCheck(ILutraClient store, IEnumerable<string> ownWarnings, IEnumerable<HostedStateMachine> machines)
    : IHealthCheck
{
    private static readonly RangeOperation KeyProbe = new(KeyRange.Single(Encoding.UTF8.GetBytes("health")), CountOnly: true);
    private static readonly TransactionOperation EmptyProbe = new([], [], []);

    // Each check has an instance of its own.
    private NodeStatus? lastStatus;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            return await CheckAsync(context, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (KnownCause() is { } cause)
        {
            // A call retries for longer than the check may take, and the timeout alone would not say what is wrong.
            return new HealthCheckResult(context.Registration.FailureStatus, $"The check timed out. {cause}");
        }
    }

    private string? KnownCause() => lastStatus is { LeaderLabel: null } ? WhyNotReady(lastStatus) : (store as IRemoteClient)?.Fault;

    private async Task<HealthCheckResult> CheckAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        var status = await TryGetStatusAsync(cancellationToken).ConfigureAwait(false);
        if (status is { Role: NodeRole.Waiting, Waiting.IsEmpty: false } or { MembershipNotReady: not null } or { IsDiskStalled: true })
            return new HealthCheckResult(context.Registration.FailureStatus, WhyNotReady(status));
        try
        {
            await ProbeAsync(status, cancellationToken).ConfigureAwait(false);
        }
        catch (LutraException refused) when (refused.Error == LutraError.Denied)
        {
            // The cluster works; this user only has no permission for the key.
        }
        catch (LutraException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message, failure);
        }

        if (machines.Select(machine => machine.Failure).OfType<string>().ToArray() is [_, ..] failures)
            return new HealthCheckResult(context.Registration.FailureStatus, string.Join(' ', failures));

        // An election may have ended during the read.
        if (status is { LeaderLabel: null })
            status = await TryGetStatusAsync(cancellationToken).ConfigureAwait(false);
        var warnings = status is null ? [] : status.Health == "ok" ? status.Warnings : status.Warnings.Insert(0, $"Node {status.Label}: {status.Health}.");
        warnings = warnings.AddRange(ownWarnings).AddRange(ClientFailures.Of(store).Current);
        warnings = warnings.AddRange(machines.Select(machine => machine.Warning).OfType<string>());
        return warnings.IsEmpty ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join(' ', warnings));
    }

    // An empty transaction needs no permission, so it is not audited as a denial. etcd would answer it without a majority.
    private async Task ProbeAsync(NodeStatus? status, CancellationToken cancellationToken)
    {
        if (status is null || status.Version.StartsWith("etcd", StringComparison.Ordinal))
            await store.RangeAsync(KeyProbe, cancellationToken: cancellationToken).ConfigureAwait(false);
        else
            await store.TransactAsync(EmptyProbe, cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    private static string WhyNotReady(NodeStatus status) => status is { Waiting.IsEmpty: true, LeaderLabel: null, IsDiskStalled: false }
        ? $"Node {status.Label} has no leader. Check that a majority of the members is running, reachable, and accepts its peer secret or certificate."
        : string.Join(' ', status.Waiting.Prepend($"Node {status.Label}: {status.MembershipNotReady ?? status.Health}."));

    // A user may be allowed to read, but not to see the status. Then the read decides alone.
    private async Task<NodeStatus?> TryGetStatusAsync(CancellationToken cancellationToken)
    {
        try
        {
            lastStatus = await store.StatusAsync(cancellationToken).ConfigureAwait(false);
            return lastStatus;
        }
        catch (LutraException)
        {
            return null;
        }
    }
}
