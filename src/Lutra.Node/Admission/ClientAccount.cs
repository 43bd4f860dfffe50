using Lutra.Abstractions;
using Lutra.Node.Watches;

namespace Lutra.Node.Admission;

/// <summary>What one connection makes the node hold. Thread-safe.</summary>
internal sealed class ClientAccount : IWatchMemory, IDisposable
{
    private readonly ReservationPool.Holder requests;
    private readonly ReservationPool.Holder work;
    private readonly ReservationPool.Holder writes;
    private readonly ReservationPool.Holder responses;
    private readonly ReservationPool.Holder snapshots;
    private readonly Lock closing = new();
    private ClientLoad? load;
    private long chargedBytes;
    private long throttledAt = long.MinValue;
    private int turns;

    public ClientAccount(ClientAccounts accounts, string address)
    {
        (Accounts, Address) = (accounts, address);
        Host = HostAndPort.Split(address).Host;
        requests = new(accounts.Requests, this);
        writes = new(accounts.Writes.Pool, this);
        work = new(accounts.Work, this);
        responses = new(accounts.Responses, this);
        snapshots = new(accounts.Snapshots, this);
    }

    public ClientAccounts Accounts { get; }

    public string Address { get; }

    public string Host { get; }

    /// <summary>The method or route of its latest request, which is known before the request is admitted and counted.</summary>
    public string LatestRequest { get; set; } = LoadKind.NoRequest;

    /// <summary>False for the embedding program and for the stream of a peer.</summary>
    public bool IsClientConnection { get; set; } = true;

    /// <summary>Aborts calls of this connection that are charged about this many bytes. Null if they cannot be aborted.</summary>
    public Action<long>? Shed { get; set; }

    public long ChargedBytes => Volatile.Read(ref chargedBytes);

    public long HeldBytes => ChargedBytes + requests.Bytes + work.Bytes + responses.Bytes + snapshots.Bytes;

    /// <summary>Its slices that wait or run.</summary>
    public int Turns => Volatile.Read(ref turns);

    /// <summary>Whether it has long reads under way. Its next reads then take turns from their first key on.</summary>
    public bool IsBusy => Turns > SliceScheduler.BusyTurns || responses.Bytes > AdmissionLimits.BusyBytes;

    /// <summary>Whether it holds memory, or its latest kind of request is still reported.</summary>
    public bool IsActive => HeldBytes > 0 || load is { IsRetired: false };

    /// <summary>The kind under which it is reported while it is not active.</summary>
    public LoadKind IdleKind => new(Host, load?.Kind.User, LoadKind.NoRequest, "");

    /// <summary>The counts for its latest kind of request, to which its memory and time are attributed.</summary>
    public ClientLoad Load => LoadOf(load is { Kind: var kind } && kind.Request == LatestRequest ? kind : new LoadKind(Host, load?.Kind.User, LatestRequest, ""));

    public static LutraException Overloaded() => new(
        LutraError.Overloaded,
        "The node has no memory left for this connection's requests. Nothing was changed. Send fewer at once, or raise the node's memory limit.");

    public static LutraException TooSlow() => new(
        LutraError.Overloaded, "The request arrived too slowly while other clients waited for memory. Nothing was changed; try again.");

    /// <summary>Counts a request, for the report of the heaviest clients.</summary>
    public ClientLoad Count(string request, string? user, ReadOnlySpan<byte> key)
    {
        LatestRequest = request;
        var counted = LoadOf(new LoadKind(Host, user, request, LoadKind.PrefixOf(key, load?.Kind.Prefix ?? "")));
        counted.Add(LoadCount.Requests);
        return counted;
    }

    /// <summary>Reserves memory for a request, until it has been executed.</summary>
    /// <exception cref="LutraException">Overloaded: no memory became free within the request timeout, or there is none to wait in.</exception>
    public ValueTask<Reservation> ReserveRequestAsync(long sizeBytes, CancellationToken cancellationToken)
    {
        var timeout = Accounts.Streams.HasRoomToWait(ChargedBytes) ? Accounts.Limits.WaitTimeout : TimeSpan.Zero;
        var reserving = Accounts.Requests.ReserveAsync(requests, Accounts.Limits.RequestBytes(sizeBytes), timeout, cancellationToken);
        return reserving.IsCompletedSuccessfully ? reserving : RefuseOnTimeoutAsync(reserving);
    }

    /// <summary>Reserves room in the <see cref="WriteWindow"/>.</summary>
    public ValueTask<Reservation> ReserveWriteAsync(long sizeBytes, CancellationToken cancellationToken) => RefuseOnTimeoutAsync(
        writes.Pool.ReserveAsync(writes, sizeBytes, Accounts.Limits.WaitTimeout, cancellationToken));

    public ValueTask<Reservation> ReserveWorkAsync(long sizeBytes, CancellationToken cancellationToken) =>
        Accounts.Work.ReserveAsync(work, sizeBytes, Timeout.InfiniteTimeSpan, cancellationToken);

    /// <summary>A snapshot keeps the memtable of its revision in memory until its client has read all of it.</summary>
    /// <exception cref="LutraException">Overloaded: other snapshots hold the memory, and the caller does not wait.</exception>
    public async ValueTask<Reservation> ReserveSnapshotAsync(bool waits, CancellationToken cancellationToken)
    {
        var timeout = waits ? Timeout.InfiniteTimeSpan : TimeSpan.Zero;
        try
        {
            return await Accounts.Snapshots.ReserveAsync(snapshots, Accounts.Limits.SnapshotBytes, timeout, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new LutraException(
                LutraError.Overloaded,
                "The node is already sending as many snapshots as its memory limit allows. "
                + "Try again when one has finished, or wait for that with a longer timeout.");
        }
    }

    /// <summary>Waits as long as the caller does. Returns null for a small response. A call holds one such reservation at a time.</summary>
    public async ValueTask<Reservation?> ReserveResponseAsync(long sizeBytes, CancellationToken cancellationToken) =>
        sizeBytes <= Accounts.Streams.UnreservedResponseBytesMax
            ? null
            : await Accounts.Responses.ReserveAsync(responses, sizeBytes, Timeout.InfiniteTimeSpan, cancellationToken)
                .ConfigureAwait(false);

    /// <inheritdoc cref="ReservationPool.TryReserveSpare"/>
    public Reservation? TryReserveResponse(long sizeBytes) => Accounts.Responses.TryReserveSpare(responses, sizeBytes);

    /// <summary>Charges something that can still be refused, such as a new stream or watch.</summary>
    public bool TryCharge(long bytes)
    {
        if (!Accounts.Streams.Admits(ChargedBytes + bytes))
        {
            CountRefused();
            return false;
        }

        Charge(bytes);
        return true;
    }

    /// <inheritdoc/>
    public bool TryChargeSpare(long bytes)
    {
        if (!Accounts.Streams.CanSpare(ChargedBytes, bytes))
            return false;
        Charge(bytes);
        return true;
    }

    /// <summary>Charges the body of a request that arrives while it waits for its reservation, unless half of the pool is used.</summary>
    public bool TryChargeWaitingBody(long bytes) => !Accounts.Streams.IsHalfFull && TryChargeSpare(bytes);

    /// <summary>Charges memory that is in use already. Above the limit, calls of the heaviest connections are aborted.</summary>
    public void Charge(long bytes)
    {
        var total = Interlocked.Add(ref chargedBytes, bytes);
        Accounts.Streams.Charge(total - bytes, total);
    }

    public void Release(long bytes) => Charge(-bytes);

    /// <inheritdoc cref="SliceScheduler.TurnAsync"/>
    public ValueTask<SliceScheduler.Turn> TurnAsync(CancellationToken cancellationToken) => Accounts.Slices.TurnAsync(this, cancellationToken);

    /// <inheritdoc cref="ClientAccounts.Maintenance"/>
    public ValueTask<T> RunMaintenanceAsync<T>(Func<T> slice, CancellationToken cancellationToken) =>
        Accounts.Maintenance.RunOnThreadAsync(this, slice, cancellationToken);

    public void CountTurns(int more) => Interlocked.Add(ref turns, more);

    public void CountThrottled()
    {
        Volatile.Write(ref throttledAt, Accounts.Time.GetTimestamp());
        Load.Add(LoadCount.Throttled);
    }

    /// <summary>Whether a request had to wait for memory, or was refused, this recently.</summary>
    public bool WasThrottledWithin(TimeSpan span) => Volatile.Read(ref throttledAt) is > long.MinValue and var at && Accounts.Time.GetElapsedTime(at) <= span;

    public void CountRefused()
    {
        CountThrottled();
        Accounts.Refused.Add();
    }

    public void CountDropped()
    {
        Load.Add(LoadCount.Dropped);
        Accounts.Dropped.Add();
    }

    /// <summary>Runs <see cref="Shed"/>, but never after the connection has ended.</summary>
    public void DropCalls(long bytes)
    {
        CountDropped();
        lock (closing)
            Shed?.Invoke(bytes);
    }

    public void Dispose()
    {
        lock (closing)
            Shed = null;
        Accounts.Close(this);
    }

    private ClientLoad LoadOf(LoadKind kind) => load is { IsRetired: false } known && known.Kind == kind ? known : load = Accounts.Loads.Of(kind, Address);

    private async ValueTask<Reservation> RefuseOnTimeoutAsync(ValueTask<Reservation> reserving)
    {
        try
        {
            return await reserving.ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            Accounts.Refused.Add();
            throw Overloaded();
        }
    }
}
