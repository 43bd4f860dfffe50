using Lutra.Abstractions.Operations;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Node.Admission;
using Lutra.Node.Api.Handlers;
using Lutra.Node.Api.Host;
using Lutra.Node.Api.Results;

namespace Lutra.Node.Api.Calls;

/// <summary>Admits and executes the lease requests that depend on the keys of the lease.</summary>
internal static class LeaseRunner
{
    public static ValueTask<LeaseStatus> KeepAliveAsync(NodeHost host, Caller caller, long lease, CancellationToken cancellationToken)
    {
        // The keys are not checked in slices, because a renewal must not wait for its turn.
        if (host.Users.IsRestricted(caller))
            Refusal.ThrowIf(host.Damage.Read((host.Keyspace, caller, lease), static it => it.Keyspace.CheckLeaseKeys(it.caller, it.lease)));
        return host.Leases.KeepAliveAsync(lease, cancellationToken);
    }

    /// <summary>Revokes a lease. A large one waits in the <see cref="WriteWindow"/>, like a deletion of its keys.</summary>
    public static async ValueTask<RevokeLeaseResult> RevokeAsync(
        NodeHost host, Caller caller, ClientAccount client, long lease, CancellationToken cancellationToken)
    {
        var window = client.Accounts.Writes;
        var keys = new RevocationEstimate(lease, window.ScanCostMax);
        if (WriteWindow.Limits(client) && host.Standing is not null)
        {
            using var reader = new ResultReader(host.Keyspace.Hold(), host.Damage, client);
            await reader.ReadAllAsync(keys, DiscardingSink.Instance, cancellationToken).ConfigureAwait(false);
        }

        var revoking = keys.Cost <= RevocationEstimate.CheapCost || host.Writes.AwaitsSpace
            ? host.Leases.RevokeAsync(lease, caller, cancellationToken)
            : window.RunAsync(client, operation: null, keys.Cost, RevokeInWindowAsync, cancellationToken);
        return await revoking.ConfigureAwait(false);

        ValueTask<RevokeLeaseResult> RevokeInWindowAsync() => host.Leases.RevokeAsync(lease, caller, CancellationToken.None);
    }

    /// <inheritdoc cref="LeaseHandler.TryPutAsync"/>
    public static ValueTask<PutResult?> TryPutAsync(
        NodeHost host, Caller caller, OperationRequest request, TimeSpan timeToLive, CancellationToken cancellationToken)
    {
        var (put, client) = ((PutOperation)request.Operation, request.Client);
        var seconds = ExpiringPut.SecondsOf(put, timeToLive);
        return WriteWindow.Limits(client, put)
            ? client.Accounts.Writes.RunAsync(client, put, scanCost: 0, () => PutAsync(CancellationToken.None), cancellationToken)
            : PutAsync(cancellationToken);

        ValueTask<PutResult?> PutAsync(CancellationToken token) => host.Leases.TryPutAsync(put, seconds, request.Write, caller, token);
    }
}
