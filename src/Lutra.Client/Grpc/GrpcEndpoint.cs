using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Lutra.Abstractions.Operations;
using Lutra.Client.Connections;
using Lutra.Client.Rest;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Client.Grpc;

/// <summary>
/// One server over etcd's API. Each call sends one request at most once. Status, history, member changes by name and Lutra's snapshots
/// have no equivalent in etcd's API; Lutra's servers get them as REST requests on the same connection.
/// </summary>
/// <param name="hasUser">Calls name a user, for which etcd's API needs a login.</param>
internal sealed class GrpcEndpoint(EtcdConnection server, RestEndpoint rest, bool hasUser) : ILutraClient, IPingable
{
    private const string Keys = "etcdserverpb.KV/";
    private const string Leases = "etcdserverpb.Lease/";

    private readonly EtcdMembers etcd = new(server);

    public bool IsDegraded => server.IsDegraded;

    public bool HasAnsweredAsEtcd => server.HasAnsweredAsEtcd;

    public ILutraUsers Users { get; } = new GrpcUsers(server);

    public ILutraHistory History => new RestHistory(rest, async cancellationToken =>
    {
        if (!await server.IsLutraAsync(cancellationToken).ConfigureAwait(false))
            throw server.Refuse("does not record times and users of revisions; read or watch an earlier revision instead");
    });

    public async ValueTask<T> CallRestAsync<T>(Func<RestEndpoint, CancellationToken, ValueTask<T>> call, CancellationToken stop) =>
        await server.IsLutraAsync(stop).ConfigureAwait(false)
            ? await call(rest, stop).ConfigureAwait(false)
            : throw server.Refuse("does not support this command");

    public ValueTask PingAsync(CancellationToken cancellationToken) => server.PingAsync(cancellationToken);

    public ValueTask<PutResult> PutAsync(PutOperation put, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        server.WriteAsync(Keys + "Put", EtcdRequests.Of(put), V3.PutResponse.Parser, EtcdReplies.ToResult, options, cancellationToken);

    public async ValueTask<PutResult> PutExpiringAsync(
        PutOperation put, TimeSpan timeToLive, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        await server.IsLutraAsync(cancellationToken).ConfigureAwait(false)
            ? await rest.PutExpiringAsync(put, timeToLive, options, cancellationToken).ConfigureAwait(false)
            : await ExpiringPut.RunAsync(this, put, timeToLive, options, cancellationToken).ConfigureAwait(false);

    public ValueTask<DeleteResult> DeleteAsync(DeleteOperation delete, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        server.WriteAsync(Keys + "DeleteRange", EtcdRequests.Of(delete), V3.DeleteRangeResponse.Parser, EtcdReplies.ToResult, options, cancellationToken);

    public async ValueTask<RangeResult> RangeAsync(RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default)
    {
        var isLocal = options.Consistency == Consistency.Local;
        return isLocal && hasUser && await server.IsLutraAsync(cancellationToken).ConfigureAwait(false)
            ? await rest.RangeAsync(range, options, cancellationToken).ConfigureAwait(false)
            : await server.ReadAsync(Keys + "Range", EtcdRequests.Of(range, isLocal), V3.RangeResponse.Parser, EtcdReplies.ToResult, cancellationToken).ConfigureAwait(false);
    }

    public ValueTask<TransactionResult> TransactAsync(
        TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
    {
        var request = EtcdRequests.Of(transaction);
        return transaction.IsRead(options)
            ? server.ReadAsync(Keys + "Txn", request, V3.TxnResponse.Parser, EtcdReplies.ToResult, cancellationToken)
            : server.WriteAsync(Keys + "Txn", request, V3.TxnResponse.Parser, EtcdReplies.ToResult, options, cancellationToken);
    }

    public ValueTask<CompactResult> CompactAsync(Revision revision, CancellationToken cancellationToken = default) => server.WriteAsync(
        Keys + "Compact", new V3.CompactionRequest { Revision = revision.Value }, V3.CompactionResponse.Parser,
        static reply => new CompactResult(EtcdReplies.RevisionOf(reply.Header)), default, cancellationToken);

    /// <summary>Lists or clears alarms. Both are safe to repeat.</summary>
    public ValueTask<Alarm[]> AlarmAsync(V3.AlarmRequest.Types.AlarmAction action, Alarm alarm, CancellationToken cancellationToken) =>
        server.ReadAsync(
            "etcdserverpb.Maintenance/Alarm",
            new V3.AlarmRequest { Action = action, MemberID = alarm.Member, Alarm = (V3.AlarmType)alarm.Kind }, V3.AlarmResponse.Parser,
            static reply => reply.Alarms.Select(each => new Alarm(each.MemberID, (AlarmKind)each.Alarm)).ToArray(), cancellationToken);

    public ValueTask<GrantLeaseResult> GrantLeaseAsync(long ttlSeconds, long lease = 0, CancellationToken cancellationToken = default) => server.WriteAsync(
        Leases + "LeaseGrant", new V3.LeaseGrantRequest { TTL = ttlSeconds, ID = lease }, V3.LeaseGrantResponse.Parser,
        static reply => new GrantLeaseResult(EtcdReplies.RevisionOf(reply.Header), reply.ID, reply.TTL), default, cancellationToken);

    public async ValueTask<LeaseStatus> KeepAliveAsync(long lease, CancellationToken cancellationToken = default)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var call = server.Open(Leases + "LeaseKeepAlive", V3.LeaseKeepAliveResponse.Parser, default, ending.Token);
        await using var callScope = call.ConfigureAwait(false);
        await call.SendAsync(new V3.LeaseKeepAliveRequest { ID = lease }, cancellationToken).ConfigureAwait(false);
        call.Complete();
        var reply = await server.NextAsync(call, cancellationToken).ConfigureAwait(false);
        await ending.CancelAsync().ConfigureAwait(false);
        return reply.TTL > 0 ? new LeaseStatus(lease, reply.TTL, reply.TTL, []) : throw Missing(lease);
    }

    public ValueTask<RevokeLeaseResult> RevokeLeaseAsync(long lease, CancellationToken cancellationToken = default) => server.WriteAsync(
        Leases + "LeaseRevoke", new V3.LeaseRevokeRequest { ID = lease }, V3.LeaseRevokeResponse.Parser,
        static reply => new RevokeLeaseResult(EtcdReplies.RevisionOf(reply.Header)), default, cancellationToken);

    public async ValueTask<LeaseStatus> LeaseAsync(long lease, bool withKeys = false, CancellationToken cancellationToken = default)
    {
        var reply = await server.ReadAsync(
            Leases + "LeaseTimeToLive", new V3.LeaseTimeToLiveRequest { ID = lease, Keys = withKeys }, V3.LeaseTimeToLiveResponse.Parser, static reply => reply,
            cancellationToken).ConfigureAwait(false);
        return reply.TTL >= 0 ? new LeaseStatus(lease, reply.GrantedTTL, reply.TTL, [.. reply.Keys.Select(static key => key.Memory)]) : throw Missing(lease);
    }

    public ValueTask<ImmutableArray<long>> LeasesAsync(CancellationToken cancellationToken = default) => server.ReadAsync(
        Leases + "LeaseLeases", new V3.LeaseLeasesRequest(), V3.LeaseLeasesResponse.Parser,
        static reply => reply.Leases.Select(static lease => lease.ID).Order().ToImmutableArray(), cancellationToken);

    public IAsyncEnumerable<WatchBatch> WatchAsync(WatchOperation watch, CancellationToken cancellationToken = default) =>
        new GrpcWatch(server).FollowAsync(watch, cancellationToken);

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> SnapshotAsync(
        ReadOptions options = default, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        if (!await server.IsLutraAsync(cancellationToken).ConfigureAwait(false))
            throw server.Refuse("uses its own snapshot format; run 'etcdctl snapshot save'");
        await foreach (var piece in rest.SnapshotAsync(options, cancellationToken).ConfigureAwait(false))
            yield return piece;
    }

    public async ValueTask<NodeStatus> StatusAsync(CancellationToken cancellationToken = default) =>
        await server.IsLutraAsync(cancellationToken).ConfigureAwait(false) ? await rest.StatusAsync(cancellationToken).ConfigureAwait(false) : await etcd.StatusAsync(cancellationToken).ConfigureAwait(false);

    public async ValueTask<MemberList> MembersAsync(CancellationToken cancellationToken = default) =>
        await server.IsLutraAsync(cancellationToken).ConfigureAwait(false) ? await rest.MembersAsync(cancellationToken).ConfigureAwait(false) : await etcd.ListAsync(cancellationToken).ConfigureAwait(false);

    public async ValueTask<MemberChangeResult> ChangeMembersAsync(MemberChange change, CancellationToken cancellationToken = default) =>
        await server.IsLutraAsync(cancellationToken).ConfigureAwait(false) ? await rest.ChangeMembersAsync(change, cancellationToken).ConfigureAwait(false) : await etcd.ChangeAsync(change, cancellationToken).ConfigureAwait(false);

    public async ValueTask<string> MoveLeaderAsync(string? to = null, CancellationToken cancellationToken = default) =>
        await server.IsLutraAsync(cancellationToken).ConfigureAwait(false) ? await rest.MoveLeaderAsync(to, cancellationToken).ConfigureAwait(false) : await etcd.MoveLeaderAsync(to, cancellationToken).ConfigureAwait(false);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static LutraException Missing(long lease) => new(LutraError.LeaseNotFound, $"Lease {lease} does not exist or has expired.");
}
