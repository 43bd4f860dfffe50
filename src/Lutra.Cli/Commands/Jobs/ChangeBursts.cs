using System.Diagnostics;
using System.Threading.Channels;
using Lutra.Cli.Output;

namespace Lutra.Cli.Jobs;

/// <summary>
/// Tells when to read some ranges again: after each burst of changes, across outages and compactions. The start counts as a change, so
/// nothing is missed since a read before it.
/// </summary>
internal sealed class ChangeBursts : IDisposable
{
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan BurstMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Channel<bool> changed = Channel.CreateBounded<bool>(1);
    private readonly CancellationTokenSource ending = new();
    private string? reported;

    public ChangeBursts(ILutraClient client, IEnumerable<KeyRange> ranges)
    {
        foreach (var range in ranges)
            _ = new ListAndWatch(client, range).FollowAsync(_ => changed.Writer.TryWrite(true), Report, ending.Token);
    }

    /// <summary>Whether the fault lies in the keys that were read, so that reading them again would not help.</summary>
    public static bool NeedsChange(LutraException failure) =>
        failure.Error is LutraError.InvalidArgument or LutraError.TooLarge or LutraError.KeyNotFound;

    /// <summary>Waits for the end of a burst or for the timeout, and reads. Failures are reported, and never end the wait.</summary>
    public async Task<T> ReadNextAsync<T>(Func<CancellationToken, Task<T>> read, TimeSpan timeout, CancellationToken cancellationToken)
    {
        while (true)
        {
            var isChanging = await ChangesAsync(timeout, cancellationToken);
            var began = Stopwatch.GetTimestamp();
            while (isChanging && Stopwatch.GetElapsedTime(began) < BurstMax)
                isChanging = await ChangesAsync(Quiet, cancellationToken);
            try
            {
                var state = await read(cancellationToken);
                reported = null;
                return state;
            }
            catch (LutraException failure)
            {
                Report(failure);
                timeout = NeedsChange(failure) ? Timeout.InfiniteTimeSpan : RetryDelay;
            }
        }
    }

    public void Dispose()
    {
        ending.Cancel();
        ending.Dispose();
    }

    private async Task<bool> ChangesAsync(TimeSpan within, CancellationToken cancellationToken)
    {
        using var timer = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timer.CancelAfter(within);
        await ((Task)changed.Reader.WaitToReadAsync(timer.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return changed.Reader.TryRead(out _);
    }

    private void Report(LutraException? failure)
    {
        if (failure is null || ending.IsCancellationRequested)
            return;
        if (Interlocked.Exchange(ref reported, failure.Message) != failure.Message)
            ErrorOutput.Note($"Changes do not reach the command for now. {failure.Message}");
    }
}
