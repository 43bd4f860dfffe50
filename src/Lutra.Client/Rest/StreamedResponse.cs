namespace Lutra.Client.Rest;

/// <summary>
/// Waits for the parts of one streamed response and converts connection failures. The time that the caller spends between two parts does
/// not count as silence of the server.
/// </summary>
internal sealed class StreamedResponse : IDisposable
{
    private readonly string name;
    private readonly TimeSpan silence;
    private readonly CancellationTokenSource stop;
    private readonly CancellationToken caller;
    private readonly CancellationTokenRegistration link;

    /// <param name="name">The server's address, for messages.</param>
    /// <param name="silence">The longest wait for a part.</param>
    public StreamedResponse(string name, TimeSpan silence, TimeProvider time, CancellationToken cancellationToken)
    {
        (this.name, this.silence, caller) = (name, silence, cancellationToken);
        stop = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        link = caller.Register(stop.Cancel);
    }

    /// <summary>A sentence to append to the error when the response ends early.</summary>
    public string Consequence { get; init; } = "";

    /// <summary>Begins the wait again, because some bytes of a long part have arrived.</summary>
    public void NoteProgress() => stop.CancelAfter(silence);

    /// <param name="read">Reads the next part.</param>
    public async Task<T> NextAsync<T>(Func<CancellationToken, Task<T>> read)
    {
        try
        {
            stop.CancelAfter(silence);
            return await read(stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException silent) when (!caller.IsCancellationRequested)
        {
            throw new LutraException(LutraError.Unavailable,
                $"The stream from {name} timed out after {silence.TotalSeconds} seconds without data.{Consequence}", silent);
        }
        catch (Exception broken) when (broken is HttpRequestException or IOException)
        {
            throw new LutraException(LutraError.Unavailable,
                $"The connection to {name} was lost: {broken.GetBaseException().Message.TrimEnd('.')}.{Consequence}", broken);
        }
        finally
        {
            stop.CancelAfter(Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose()
    {
        link.Dispose();
        stop.Dispose();
    }
}
