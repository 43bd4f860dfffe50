namespace Lutra.Node.Hosting.Clients;

/// <summary>
/// Limits the expensive writes that a node has proposed and not yet applied. The log is one queue for everybody, so they wait in front of
/// it, where connections take turns and cheap writes pass. Thread-safe.
/// </summary>
internal sealed class WriteWindow(long capacityBytes, TimeProvider time)
{
    private const int CheapBytes = 2 * 1024;

    // Applying an operation takes about as long as replicating this much.
    private const int OperationBytes = 256;

    // The cost of a scan is unknown until it is applied, so it is estimated from the last one. This latency would fill the window.
    private static readonly TimeSpan FullScanTime = TimeSpan.FromMilliseconds(500);
    private const double ScanShareMin = 1 / 128.0;
    private const double ScanShareMax = 1 / 2.0;

    private double scanShare = ScanShareMin;

    public ReservationPool Pool { get; } = new(capacityBytes, time, guaranteedBytes: 0);

    /// <summary>The embedding program is exempt, because its writes enter the log in the order of its calls.</summary>
    public static bool Limits(ClientAccount client, Operation operation) => client != client.Accounts.Embedded && (Scans(operation) || SizeOf(operation) > CheapBytes);

    /// <summary>Waits for room and calls <paramref name="write"/>. The room stays taken until the write has ended, even if its caller cancels.</summary>
    /// <exception cref="LutraException">Overloaded: there was no room within the request timeout.</exception>
    public async ValueTask<T> RunAsync<T>(ClientAccount client, Operation operation, Func<ValueTask<T>> write, CancellationToken cancellationToken)
    {
        var scans = Scans(operation);
        var room = await client.ReserveWriteAsync(SizeOf(operation), scans ? ScanBytes : null, cancellationToken).ConfigureAwait(false);
        return await LutraNode.Wait(WriteAsync(room, scans, write), cancellationToken).ConfigureAwait(false);
    }

    private long ScanBytes() => (long)(capacityBytes * Volatile.Read(ref scanShare));

    private async ValueTask<T> WriteAsync<T>(Reservation room, bool scans, Func<ValueTask<T>> write)
    {
        var beganAt = time.GetTimestamp();
        try
        {
            return await write().ConfigureAwait(false);
        }
        finally
        {
            if (scans)
                Volatile.Write(ref scanShare, Math.Clamp(time.GetElapsedTime(beganAt) / FullScanTime, ScanShareMin, ScanShareMax));
            room.Dispose();
        }
    }

    private static bool Scans(Operation operation) => operation switch
    {
        DeleteOperation delete => !delete.Range.IsSingleKey,
        TransactionOperation transaction => transaction.Compares.Any(static compare => !compare.Range.IsSingleKey) || transaction.Then.Any(Scans) || transaction.Else.Any(Scans),
        _ => false,
    };

    private static long SizeOf(Operation operation) => OperationBytes + operation switch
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
