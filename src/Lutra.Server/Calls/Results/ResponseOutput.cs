using Lutra.Node.Admission;

namespace Lutra.Server.Calls.Results;

/// <summary>The way to the client of one call.</summary>
internal abstract class ResponseOutput
{
    /// <summary>How many times as much memory the written bytes take until they are sent.</summary>
    public virtual int Expansion => 1;

    /// <summary>The size of the messages or of the body so far.</summary>
    public long SentBytes { get; protected set; }

    /// <summary>Sends what was written, and waits while the client is too slow. Returns false if the client no longer reads.</summary>
    public abstract ValueTask<bool> FlushAsync(CancellationToken cancellationToken);

    /// <summary>The same for bytes whose memory is reserved. The call is aborted if its client stalls while others need that memory.</summary>
    public async ValueTask<bool> FlushAsync(Reservation? memory, CancellationToken cancellationToken)
    {
        var flushing = FlushAsync(cancellationToken);
        if (flushing.IsCompleted || memory is null)
            return await flushing;
        memory.BeginTransfer(Abort);
        var isReading = await flushing;
        memory.EndTransfer();
        return isReading;
    }

    /// <summary>Called when the whole result has been written.</summary>
    public virtual void EndResult()
    {
    }

    /// <summary>Ends the call and drops what was not sent.</summary>
    public abstract void Abort();
}
