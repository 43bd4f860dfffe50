namespace Lutra.Client.Retry;

/// <summary>Signals running calls that the client was disposed.</summary>
internal sealed class ClientLifetime : IAsyncDisposable
{
    private readonly CancellationTokenSource ended = new();

    public CancellationToken Ended => ended.Token;

    public bool HasEnded => ended.IsCancellationRequested;

    // The source is not disposed, because later calls still read it.
    public async ValueTask DisposeAsync() => await ended.CancelAsync().ConfigureAwait(false);

    /// <summary>Whether a call failed because the client was disposed, not because its caller cancelled it.</summary>
    public bool Caused(Exception failure, CancellationToken cancellationToken) =>
        HasEnded && !cancellationToken.IsCancellationRequested && failure is (OperationCanceledException or ObjectDisposedException);

    public static LutraException Stopped(Exception? cause = null) =>
        new(LutraError.Stopped, "This client was disposed. Nothing was changed.", cause) { IsClientDisposed = true };
}
