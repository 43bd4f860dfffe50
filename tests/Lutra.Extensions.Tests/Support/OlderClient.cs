using System.Collections.Immutable;

namespace Lutra.Extensions.Tests.Support;

/// <summary>An implementation of the interface of 0.1.0, with only the required members.</summary>
internal class OlderClient(ILutraClient store) : ILutraClient
{
    public virtual ValueTask<PutResult> PutAsync(
        PutOperation put, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        store.PutAsync(put, options, cancellationToken);

    public ValueTask<DeleteResult> DeleteAsync(DeleteOperation delete, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        store.DeleteAsync(delete, options, cancellationToken);

    public virtual ValueTask<RangeResult> RangeAsync(RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        store.RangeAsync(range, options, cancellationToken);

    public virtual ValueTask<TransactionResult> TransactAsync(TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        store.TransactAsync(transaction, options, cancellationToken);

    public ValueTask<CompactResult> CompactAsync(Revision revision, CancellationToken cancellationToken = default) => store.CompactAsync(revision, cancellationToken);

    public ValueTask<GrantLeaseResult> GrantLeaseAsync(long ttlSeconds, long lease = 0, CancellationToken cancellationToken = default) =>
        store.GrantLeaseAsync(ttlSeconds, lease, cancellationToken);

    public ValueTask<LeaseStatus> KeepAliveAsync(long lease, CancellationToken cancellationToken = default) => store.KeepAliveAsync(lease, cancellationToken);

    public virtual ValueTask<RevokeLeaseResult> RevokeLeaseAsync(long lease, CancellationToken cancellationToken = default) => store.RevokeLeaseAsync(lease, cancellationToken);

    public ValueTask<LeaseStatus> LeaseAsync(long lease, bool withKeys = false, CancellationToken cancellationToken = default) =>
        store.LeaseAsync(lease, withKeys, cancellationToken);

    public ValueTask<ImmutableArray<long>> LeasesAsync(CancellationToken cancellationToken = default) => store.LeasesAsync(cancellationToken);

    public virtual IAsyncEnumerable<WatchBatch> WatchAsync(WatchOperation watch, CancellationToken cancellationToken = default) => store.WatchAsync(watch, cancellationToken);

    public IAsyncEnumerable<ReadOnlyMemory<byte>> SnapshotAsync(ReadOptions options = default, CancellationToken cancellationToken = default) =>
        store.SnapshotAsync(options, cancellationToken);

    public virtual ValueTask<NodeStatus> StatusAsync(CancellationToken cancellationToken = default) => store.StatusAsync(cancellationToken);

    public ValueTask<MemberList> MembersAsync(CancellationToken cancellationToken = default) => store.MembersAsync(cancellationToken);

    public ValueTask<MemberChangeResult> ChangeMembersAsync(MemberChange change, CancellationToken cancellationToken = default) =>
        store.ChangeMembersAsync(change, cancellationToken);

    public ValueTask<string> MoveLeaderAsync(string? to = null, CancellationToken cancellationToken = default) => store.MoveLeaderAsync(to, cancellationToken);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
