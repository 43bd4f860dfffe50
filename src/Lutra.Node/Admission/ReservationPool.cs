using Lutra.Abstractions.Threading;
using Lutra.Storage.Measures;

namespace Lutra.Node.Admission;

/// <summary>
/// Memory that calls reserve before they allocate it. A client gets more only while it holds less than is free, so the heaviest one waits
/// first. Waiting clients take turns, and every other turn goes to the newest, so that a crowd of stalled clients, each of which must time
/// out, does not delay those that come after it. An express part lets small calls pass large ones that wait. Thread-safe.
/// </summary>
/// <param name="guaranteedBytes">A client that holds no more than this does not wait, unless thousands do the same.</param>
internal sealed class ReservationPool(long capacityBytes, TimeProvider time, int guaranteedBytes = AdmissionLimits.SmallBytes)
{
    // The express part is this share of the pool.
    private const int ExpressShare = 8;

    // The guarantee shrinks under pressure, so that this many clients together stay within the capacity.
    private const int ClientsMax = 16_384;

    // A client that holds more than this share of the pool does not keep its place in the queue.
    private const int HeavyShare = 16;

    // The newest clients are searched among this many at the end of the queue.
    private const int NewestMax = 16;

    // A waiting call may enter the express part for this long. Older ones belong to a stalled crowd, which would fill it.
    private static readonly TimeSpan ExpressWait = TimeSpan.FromSeconds(1);

    // A transfer may take one second, and another for each of this many bytes that its connection holds, up to the timeout.
    private const double TransferBytesPerSecond = 1024 * 1024;
    private static readonly TimeSpan TransferTimeout = TimeSpan.FromSeconds(5);

    // The timeout while only calls of the same connection wait. Behind a proxy, those calls belong to other clients.
    private static readonly TimeSpan OwnTransferTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private readonly FairQueue<ClientAccount, Waiter> waiting = new();
    private readonly Dictionary<Reservation, long> transfers = [];
    private long mainBytes;
    private long expressBytes;
    private bool isNewestNext;
    private ITimer? checking;

    public long CapacityBytes => capacityBytes;

    public long UsedBytes => Volatile.Read(ref mainBytes) + Volatile.Read(ref expressBytes);

    /// <summary>Counts the reservations that had to wait.</summary>
    public Counter Throttled { get; } = new();

    private long ExpressCapacityBytes => capacityBytes / ExpressShare;

    private long MainCapacityBytes => capacityBytes - ExpressCapacityBytes;

    // The guarantee never falls below a cheap message.
    private int GuaranteedBytes => expressBytes <= capacityBytes / 4 ? guaranteedBytes : (int)Math.Clamp(capacityBytes / ClientsMax, guaranteedBytes / 8, guaranteedBytes);

    /// <summary>Reserves memory that a call can do without. Returns null unless half of the pool stays free.</summary>
    public Reservation? TryReserveSpare(Holder holder, long bytes)
    {
        var reservation = new Reservation(holder, 0, isExpress: false);
        return TryGrow(reservation, bytes) ? reservation : null;
    }

    /// <exception cref="TimeoutException">No memory became free in time.</exception>
    public ValueTask<Reservation> ReserveAsync(Holder holder, long bytes, TimeSpan timeout, CancellationToken cancellationToken)
    {
        holder.Client.Accounts.Allocating?.Invoke();
        LinkedListNode<Waiter> place;
        lock (gate)
        {
            if (waiting.IsEmpty && FitsMain(holder, bytes))
                return new(Take(holder, bytes, isExpress: false));
            if (FitsExpress(holder, bytes))
                return new(Take(holder, bytes, isExpress: true));
            var isNewcomer = holder.MainBytes == 0 && !waiting.Has(holder.Client);
            place = waiting.Add(holder.Client, new Waiter(holder, bytes, time.GetTimestamp()) { IsNewcomer = isNewcomer });
            Admit();
            if (place.Value.Task.IsCompleted)
                return new(place.Value.Task);
            checking ??= Boundary.Unowned.StartTimer(time, AbortStalled, CheckInterval, CheckInterval);
        }

        Throttled.Add();
        holder.Client.CountThrottled();
        return WaitAsync(place, timeout, cancellationToken);
    }

    public bool TryGrow(Reservation reservation, long sizeBytes)
    {
        reservation.Holder.Client.Accounts.Allocating?.Invoke();
        lock (gate)
        {
            if (reservation.IsExpress || !waiting.IsEmpty || mainBytes + sizeBytes - reservation.Bytes > MainCapacityBytes / 2)
                return false;
            Resize(reservation, sizeBytes);
            return true;
        }
    }

    public void Release(Reservation reservation)
    {
        lock (gate)
        {
            Resize(reservation, 0);
            Admit();
        }
    }

    public void BeginTransfer(Reservation reservation)
    {
        lock (gate)
        {
            if (reservation.Bytes > 0)
                transfers.TryAdd(reservation, time.GetTimestamp());
        }
    }

    public void EndTransfer(Reservation reservation)
    {
        lock (gate)
            transfers.Remove(reservation);
    }

    /// <summary>The calls that have waited for their clients for at least this long, the longest first.</summary>
    public IReadOnlyList<StalledTransfer> StalledTransfers(TimeSpan atLeast)
    {
        lock (gate)
        {
            return [.. transfers.Select(transfer => new StalledTransfer(transfer.Key, time.GetElapsedTime(transfer.Value)))
                .Where(transfer => transfer.For >= atLeast).OrderByDescending(transfer => transfer.For)];
        }
    }

    /// <summary>Aborts the call that has waited longest for its client. False if none has waited for this long.</summary>
    public bool AbortLongestStalled(TimeSpan atLeast)
    {
        Reservation stalled;
        lock (gate)
        {
            if (StalledTransfers(atLeast) is not [var longest, ..])
                return false;
            stalled = longest.Reservation;
            transfers.Remove(stalled);
        }

        stalled.AbortTransfer();
        return true;
    }

    private async ValueTask<Reservation> WaitAsync(LinkedListNode<Waiter> place, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await place.Value.Task.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception ended) when (ended is TimeoutException or OperationCanceledException)
        {
            lock (gate)
            {
                // It may have been admitted in the meantime.
                if (!waiting.Remove(place.Value.Holder.Client, place))
                    Resize(place.Value.Task.Result, 0);
                Admit();
            }

            throw;
        }
    }

    // A reservation that is larger than the pool is admitted alone.
    private bool FitsMain(Holder holder, long bytes) => mainBytes == 0 || holder.MainBytes + bytes <= MainCapacityBytes - mainBytes;

    // A call leaves at least as much of the express part free as its client holds, so there is always room for a smaller call.
    private bool FitsExpress(Holder holder, long bytes) =>
        holder.ExpressBytes + bytes <= Math.Max(GuaranteedBytes, ExpressCapacityBytes - expressBytes - bytes);

    private void Admit()
    {
        for (; !waiting.IsEmpty && NextInMain() is { } place; isNewestNext = !isNewestNext)
            Admit(place, isExpress: false);
        while (!waiting.IsEmpty && NextInExpress() is { } place)
            Admit(place, isExpress: true);
    }

    private void Admit(LinkedListNode<Waiter> place, bool isExpress)
    {
        var waiter = place.Value;
        waiting.Remove(waiter.Holder.Client, place);
        waiter.SetResult(Take(waiter.Holder, waiter.Bytes, isExpress));
    }

    private LinkedListNode<Waiter>? NextInExpress() => waiting.HeadsFromLast.Take(NewestMax).FirstOrDefault(
        head => FitsExpress(head.Value.Holder, head.Value.Bytes) && time.GetElapsedTime(head.Value.BeganAt) < ExpressWait);

    private LinkedListNode<Waiter>? NextInMain()
    {
        if (isNewestNext && waiting.HeadsFromLast.Take(NewestMax).FirstOrDefault(static head => head.Value.IsNewcomer) is { } newest)
            return FitsMain(newest.Value.Holder, newest.Value.Bytes) ? newest : null;
        foreach (var head in waiting.Heads)
        {
            if (FitsMain(head.Value.Holder, head.Value.Bytes))
                return head;
            if (head.Value.Holder.MainBytes <= capacityBytes / HeavyShare)
                break;
        }

        return null;
    }

    private Reservation Take(Holder holder, long bytes, bool isExpress)
    {
        var reservation = new Reservation(holder, 0, isExpress);
        Resize(reservation, bytes);
        return reservation;
    }

    private void Resize(Reservation reservation, long sizeBytes)
    {
        var more = sizeBytes - reservation.Bytes;
        reservation.Bytes = sizeBytes;
        if (reservation.IsExpress)
        {
            expressBytes += more;
            reservation.Holder.ExpressBytes += more;
        }
        else
        {
            mainBytes += more;
            reservation.Holder.MainBytes += more;
        }
    }

    private void AbortStalled()
    {
        List<Reservation> stalled = [];
        lock (gate)
        {
            if (waiting.IsEmpty)
            {
                checking?.Dispose();
                checking = null;
                return;
            }

            foreach (var (reservation, beganAt) in transfers)
            {
                if (time.GetElapsedTime(beganAt) > TimeoutOf(reservation.Holder) && transfers.Remove(reservation))
                    stalled.Add(reservation);
            }
        }

        foreach (var reservation in stalled)
        {
            reservation.Holder.Client.CountDropped();
            reservation.AbortTransfer();
        }
    }

    private TimeSpan TimeoutOf(Holder holder) => waiting.HasOthersThan(holder.Client)
        ? TimeSpan.FromSeconds(Math.Min(1 + (holder.Bytes / TransferBytesPerSecond), TransferTimeout.TotalSeconds))
        : OwnTransferTimeout + TimeSpan.FromSeconds(holder.Bytes / TransferBytesPerSecond);

    /// <summary>What one client holds of a pool.</summary>
    public sealed class Holder(ReservationPool pool, ClientAccount client)
    {
        public ReservationPool Pool => pool;

        public ClientAccount Client => client;

        public long MainBytes { get; set; }

        public long ExpressBytes { get; set; }

        public long Bytes => MainBytes + ExpressBytes;
    }

    private sealed class Waiter(Holder holder, long bytes, long beganAt) : TaskCompletionSource<Reservation>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public Holder Holder => holder;

        public long Bytes => bytes;

        public long BeganAt => beganAt;

        /// <summary>Its client neither held memory nor waited for any.</summary>
        public bool IsNewcomer { get; init; }
    }
}
