using Lutra.Keyspace.Reads;
using Lutra.Node.Model;
using Lutra.Node.Replica.State;

namespace Lutra.Node.Admission;

/// <summary>
/// Limits the expensive writes that a node has proposed and the members have not yet applied. The log is one queue for everybody, so they
/// wait in front of it, where connections take turns and cheap writes pass. Thread-safe.
/// </summary>
/// <param name="applyDelay">How far the slowest member is behind.</param>
internal sealed class WriteWindow(long capacityBytes, TimeProvider time, Func<TimeSpan> applyDelay)
{
    // Applying an operation takes about as long as replicating this much.
    private const int OperationBytes = 256;
    private const int BytesPerScanCost = OperationBytes / ScanEstimate.OperationCost;

    public ReservationPool Pool { get; } = new(capacityBytes, time, guaranteedBytes: 0);

    /// <summary>A scan of this cost runs alone.</summary>
    public long ScanCostMax => capacityBytes / BytesPerScanCost;

    /// <summary>The embedding program is exempt, because its writes enter the log in the order of its calls.</summary>
    public static bool Limits(ClientAccount client) => client != client.Accounts.Embedded;

    public static bool Limits(ClientAccount client, Operation operation, WriteOptions options = default) =>
        Limits(client)
            && (SizeOf(operation) > AdmissionLimits.CheapBytes || ScanEstimate.IsNeeded(operation, options.IdempotencyKey is not null));

    /// <summary>Waits for room and calls <paramref name="write"/>. The room stays taken even if the caller cancels.</summary>
    /// <param name="operation">Null for a revocation.</param>
    /// <param name="scanCost">See <see cref="ScanEstimate"/>.</param>
    /// <exception cref="LutraException">Overloaded: there was no room within the request timeout.</exception>
    public async ValueTask<T> RunAsync<T>(ClientAccount client, Operation? operation, long scanCost, Func<ValueTask<T>> write, CancellationToken cancellationToken)
    {
        var room = await client.ReserveWriteAsync(SizeOf(operation) + (scanCost * BytesPerScanCost), cancellationToken).ConfigureAwait(false);
        return await WriteAsync(room, write).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<T> WriteAsync<T>(Reservation room, Func<ValueTask<T>> write)
    {
        try
        {
            return await write().ConfigureAwait(false);
        }
        finally
        {
            _ = ReleaseAsync(room, applyDelay());
        }
    }

    private async Task ReleaseAsync(Reservation room, TimeSpan delay)
    {
        using (room)
            await Task.Delay(MemberLags.HoldFor(delay), time).ConfigureAwait(false);
    }

    /// <summary>More than its encoded size.</summary>
    public static long SizeOf(Operation? operation) => OperationBytes + operation switch
    {
        PutOperation put => put.Key.Length + put.Value.Length,
        DeleteOperation delete => SizeOf(delete.Range),
        RangeOperation range => SizeOf(range.Range),
        TransactionOperation transaction =>
            transaction.Compares.Sum(static compare => SizeOf(compare.Range) + compare.Value.Length) + transaction.Then.Sum(SizeOf) + transaction.Else.Sum(SizeOf),
        _ => 0,
    };

    private static long SizeOf(KeyRange range) => range.From.Length + (range.End?.Length ?? 0);
}
