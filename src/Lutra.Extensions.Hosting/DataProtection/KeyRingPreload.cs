using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Hosting.DataProtection;

/// <summary>
/// Recognizes the read with which data protection warms its key ring up. The host does not listen until that read has ended, and if it
/// fails, the ring is read again at its first use.
/// </summary>
internal sealed class KeyRingPreload : IHostedLifecycleService
{
    private int isDue;

    /// <summary>True for the first read while the host starts.</summary>
    public bool TryTake() => Interlocked.Exchange(ref isDue, 0) == 1;

    public Task StartingAsync(CancellationToken cancellationToken) => Set(1);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Set(0);

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private Task Set(int due)
    {
        Volatile.Write(ref isDue, due);
        return Task.CompletedTask;
    }
}
