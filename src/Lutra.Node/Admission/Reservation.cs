namespace Lutra.Node.Admission;

/// <summary>Memory of a <see cref="ReservationPool"/> that one call holds until it disposes of it.</summary>
internal sealed class Reservation(ReservationPool.Holder holder, long bytes, bool isExpress) : IDisposable
{
    private Lock? aborting;
    private Action? abort;

    /// <summary>Changed only by the pool, under its lock.</summary>
    public long Bytes { get; set; } = bytes;

    public ReservationPool.Holder Holder => holder;

    public bool IsExpress => isExpress;

    /// <summary>Grows to this size, but only while the pool has memory to spare.</summary>
    public bool TryGrow(long sizeBytes) => holder.Pool.TryGrow(this, sizeBytes);

    /// <summary>The call now waits for its client to send or receive. If that takes too long while others need the memory, it is aborted.</summary>
    /// <param name="abort">Ends the call, which then disposes of the reservation.</param>
    public void BeginTransfer(Action abort)
    {
        lock (aborting ??= new())
            this.abort = abort;
        holder.Pool.BeginTransfer(this);
    }

    /// <summary>Once this has returned, the call is not aborted. ASP.NET Core reuses the context of a request that has ended.</summary>
    public void EndTransfer()
    {
        if (abort is null)
            return;
        lock (aborting!)
            abort = null;
        holder.Pool.EndTransfer(this);
    }

    /// <summary>Never throws, because its caller goes on to abort other calls.</summary>
    public void AbortTransfer()
    {
        try
        {
            lock (aborting!)
                abort?.Invoke();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The call is ending on another thread. For example, Kestrel closes a request's body before it disposes of its reservation.
        }
    }

    public void Dispose()
    {
        EndTransfer();
        if (Bytes > AdmissionLimits.SmallBytes)
            holder.Client.Load.Add(LoadCount.ReservedBytes, Bytes);
        holder.Pool.Release(this);
    }
}

/// <summary>A call that waits for its client to send or receive.</summary>
internal sealed record StalledTransfer(Reservation Reservation, TimeSpan For)
{
    public ClientAccount Client => Reservation.Holder.Client;
}
