namespace Lutra.Client.Connections;

/// <summary>
/// The limits of one attempt of a call. Its time runs out only while nothing arrives, so a large response can cross a slow link. The
/// readers of responses find their attempt in the execution context, because <see cref="ILutraClient"/> passes only a token.
/// </summary>
internal sealed class Attempt : IDisposable
{
    private static readonly AsyncLocal<Attempt?> Current = new();

    private readonly CancellationTokenSource timeout;
    private readonly CancellationTokenRegistration stopping;
    private readonly CancellationTokenRegistration expiring;
    private readonly TimeSpan silence;
    private readonly long bytesMax;
    private bool hasEnded;

    /// <summary>Becomes the attempt of the calling async method.</summary>
    /// <param name="silence">How long the server may send nothing.</param>
    /// <param name="bytesMax">A larger response fails with <see cref="LutraError.TooLarge"/>.</param>
    /// <param name="deadline">Ends the attempt unless its response has begun.</param>
    /// <param name="stop">Always ends it.</param>
    public Attempt(TimeProvider time, TimeSpan silence, long bytesMax, CancellationToken deadline, CancellationToken stop)
    {
        (this.silence, this.bytesMax) = (silence, bytesMax);
        timeout = new CancellationTokenSource(silence, time);
        stopping = stop.UnsafeRegister(Cancel, timeout);
        expiring = deadline.UnsafeRegister(Cancel, timeout);
        Current.Value = this;

        static void Cancel(object? source) => ((CancellationTokenSource)source!).Cancel();
    }

    public CancellationToken Token => timeout.Token;

    public bool HasResponseBegun { get; private set; }

    /// <summary>Tells the current attempt, if there is one, that a part of its response has arrived.</summary>
    /// <param name="sizeBytes">The least size of the whole response.</param>
    /// <exception cref="LutraException">The response is too large.</exception>
    public static void Received(long sizeBytes) => Current.Value?.Continue(sizeBytes);

    public void Dispose()
    {
        lock (timeout)
            hasEnded = true;
        stopping.Dispose();
        expiring.Dispose();
        timeout.Dispose();
    }

    private void Continue(long sizeBytes)
    {
        // Work that an attempt has started, such as a login, may outlive it.
        lock (timeout)
        {
            if (hasEnded)
                return;
            if (sizeBytes > bytesMax)
                throw new LutraException(LutraError.TooLarge, $"The response has more than {bytesMax >> 20} MiB. Read the keys in pages.");
            HasResponseBegun = true;
            expiring.Unregister();
            timeout.CancelAfter(silence);
        }
    }
}
