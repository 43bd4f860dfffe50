using System.Collections.Immutable;
using Lutra.Abstractions.Operations;

namespace Lutra;

/// <summary>
/// A Lutra store: a client of remote servers, or the replica inside this process. Thread-safe. Failures are <see cref="LutraException"/>s.
/// </summary>
public interface ILutraClient : IAsyncDisposable
{
    /// <summary>Users and roles.</summary>
    /// <exception cref="LutraException">This store has none.</exception>
    ILutraUsers Users => throw new LutraException(LutraError.InvalidArgument, "This store does not support user management.");

    /// <summary>
    /// Who changed what and when, differences, and undo. Its calls fail with <see cref="LutraError.InvalidArgument"/> on etcd.
    /// </summary>
    ILutraHistory History => throw new LutraException(LutraError.InvalidArgument, "This store does not support history.");

    /// <summary>Writes a key, and returns once a majority has stored it.</summary>
    /// <exception cref="LutraException">
    /// The store is unavailable, or refuses the write. If <see cref="LutraException.CertainlyNotDone"/> is false, it may have been applied.
    /// </exception>
    ValueTask<PutResult> PutAsync(PutOperation put, WriteOptions options = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Writes a key that the store deletes after a time to live. The key gets a lease of its own (<see cref="PutResult.Lease"/>), which
    /// <see cref="KeepAliveAsync"/> renews. Lutra commits both together, and ends the lease when its last key is overwritten or deleted.
    /// On etcd it takes two commits, and the lease remains until it expires.
    /// </summary>
    /// <param name="timeToLive">Rounded up to whole seconds. The servers raise it to at least the time of an election.</param>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    ValueTask<PutResult> PutExpiringAsync(
        PutOperation put, TimeSpan timeToLive, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        ExpiringPut.RunAsync(this, put, timeToLive, options, cancellationToken);

    /// <summary>Deletes all keys of a range, in one revision.</summary>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    ValueTask<DeleteResult> DeleteAsync(DeleteOperation delete, WriteOptions options = default, CancellationToken cancellationToken = default);

    /// <summary>Reads the keys of a range at one revision.</summary>
    /// <exception cref="LutraException">The store is unavailable, denies the read, or has compacted the revision.</exception>
    ValueTask<RangeResult> RangeAsync(RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default);

    /// <summary>Compares and then executes one of two lists of operations, atomically.</summary>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    ValueTask<TransactionResult> TransactAsync(
        TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Discards the versions that were overwritten or deleted before <paramref name="revision"/>. Reads at older revisions then fail.
    /// </summary>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    ValueTask<CompactResult> CompactAsync(Revision revision, CancellationToken cancellationToken = default);

    /// <summary>
    /// Grants a lease. When nobody renews it for its time to live, the store deletes the keys that are attached to it, never earlier than
    /// that after the last answered <see cref="KeepAliveAsync"/>.
    /// </summary>
    /// <param name="ttlSeconds">Time to live in seconds, from 1. The servers raise it to at least the time of an election; the result has
    /// the actual value.</param>
    /// <param name="lease">The lease's id, positive; 0: the store chooses one.</param>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    ValueTask<GrantLeaseResult> GrantLeaseAsync(long ttlSeconds, long lease = 0, CancellationToken cancellationToken = default);

    /// <summary>Renews a lease for its full time to live.</summary>
    /// <exception cref="LutraException">The lease has ended, or the store is unavailable.</exception>
    ValueTask<LeaseStatus> KeepAliveAsync(long lease, CancellationToken cancellationToken = default);

    /// <summary>Ends a lease and deletes its keys, in one revision.</summary>
    /// <exception cref="LutraException">The lease has ended, or the store is unavailable.</exception>
    ValueTask<RevokeLeaseResult> RevokeLeaseAsync(long lease, CancellationToken cancellationToken = default);

    /// <summary>The remaining time of a lease and, with <paramref name="withKeys"/>, its keys.</summary>
    /// <exception cref="LutraException">The lease has ended, or the store is unavailable.</exception>
    ValueTask<LeaseStatus> LeaseAsync(long lease, bool withKeys = false, CancellationToken cancellationToken = default);

    /// <summary>The ids of all leases, ascending.</summary>
    /// <exception cref="LutraException">The store is unavailable, or denies the call.</exception>
    ValueTask<ImmutableArray<long>> LeasesAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Streams every change in a range exactly once, in revision order, without gaps and with whole transactions. The first batch says at
    /// which revision the watch begins. It ends only when it is cancelled or fails.
    /// </summary>
    /// <exception cref="LutraException">Changes that it needs were compacted, or the store is unavailable or denies the watch.</exception>
    IAsyncEnumerable<WatchBatch> WatchAsync(WatchOperation watch, CancellationToken cancellationToken = default);

    /// <summary>
    /// Streams a snapshot file of the whole store at one revision, while writes continue. Each piece is valid until the next one is
    /// requested. The snapshot is complete only if the stream ends without an exception.
    /// </summary>
    /// <exception cref="LutraException">The store is unavailable, or denies the call.</exception>
    IAsyncEnumerable<ReadOnlyMemory<byte>> SnapshotAsync(ReadOptions options = default, CancellationToken cancellationToken = default);

    /// <summary>The status of the node that answers. Works without a majority.</summary>
    /// <exception cref="LutraException">The store is unavailable, or denies the call.</exception>
    ValueTask<NodeStatus> StatusAsync(CancellationToken cancellationToken = default);

    /// <summary>The cluster's members as the node that answers knows them. Works without a majority.</summary>
    /// <exception cref="LutraException">The store is unavailable, or denies the call.</exception>
    ValueTask<MemberList> MembersAsync(CancellationToken cancellationToken = default);

    /// <summary>Changes the cluster's members and returns when the change is committed. The cluster makes one change at a time.</summary>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    ValueTask<MemberChangeResult> ChangeMembersAsync(MemberChange change, CancellationToken cancellationToken = default);

    /// <summary>Transfers leadership and returns the label of the new leader.</summary>
    /// <param name="to">A voter's label, member id or address; null: the voter with the longest log.</param>
    /// <exception cref="LutraException">The store is unavailable, or denies the call.</exception>
    ValueTask<string> MoveLeaderAsync(string? to = null, CancellationToken cancellationToken = default);
}
