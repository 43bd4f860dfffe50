namespace Lutra;

/// <summary>Calls whose options are left out before a <see cref="CancellationToken"/>.</summary>
public static class CancellationExtensions
{
    /// <inheritdoc cref="ILutraClient.PutAsync"/>
    public static ValueTask<PutResult> PutAsync(this ILutraClient client, PutOperation put, CancellationToken cancellationToken) =>
        client.PutAsync(put, default, cancellationToken);

    /// <inheritdoc cref="ILutraClient.DeleteAsync"/>
    public static ValueTask<DeleteResult> DeleteAsync(
        this ILutraClient client, DeleteOperation delete, CancellationToken cancellationToken) =>
        client.DeleteAsync(delete, default, cancellationToken);

    /// <inheritdoc cref="ILutraClient.RangeAsync"/>
    public static ValueTask<RangeResult> RangeAsync(this ILutraClient client, RangeOperation range, CancellationToken cancellationToken) =>
        client.RangeAsync(range, default, cancellationToken);

    /// <inheritdoc cref="ILutraClient.TransactAsync"/>
    public static ValueTask<TransactionResult> TransactAsync(
        this ILutraClient client, TransactionOperation transaction, CancellationToken cancellationToken) =>
        client.TransactAsync(transaction, default, cancellationToken);

    /// <inheritdoc cref="Transaction.RunAsync"/>
    public static ValueTask<TransactionResult> RunAsync(this Transaction transaction, CancellationToken cancellationToken) =>
        transaction.RunAsync(default, cancellationToken);

    /// <inheritdoc cref="LutraLocks.AcquireAsync"/>
    public static ValueTask<HeldLock> AcquireAsync(this LutraLocks locks, string name, CancellationToken cancellationToken) =>
        locks.AcquireAsync(name, null, cancellationToken);

    /// <inheritdoc cref="LutraLocks.TryAcquireAsync(string, HoldOptions?, CancellationToken)"/>
    public static ValueTask<HeldLock?> TryAcquireAsync(this LutraLocks locks, string name, CancellationToken cancellationToken) =>
        locks.TryAcquireAsync(name, null, cancellationToken);

    /// <inheritdoc cref="LutraLocks.TryAcquireAsync(string, TimeSpan, HoldOptions?, CancellationToken)"/>
    public static ValueTask<HeldLock?> TryAcquireAsync(
        this LutraLocks locks, string name, TimeSpan timeout, CancellationToken cancellationToken) =>
        locks.TryAcquireAsync(name, timeout, null, cancellationToken);

    /// <inheritdoc cref="LutraElections.CampaignAsync"/>
    public static ValueTask<Leadership> CampaignAsync(
        this LutraElections elections, string name, string value, CancellationToken cancellationToken) =>
        elections.CampaignAsync(name, value, null, cancellationToken);
}
