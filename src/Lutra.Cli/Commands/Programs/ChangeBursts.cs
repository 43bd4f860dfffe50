using System.Diagnostics;
using System.Threading.Channels;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Views;
using Lutra.Settings.Rollouts;

namespace Lutra.Cli.Commands.Programs;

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

    public ChangeBursts(ILutraClient client, IReadOnlyCollection<KeyRange> ranges)
    {
        var reporter = new FailureReporter(
            ClientFailures.Of(client), "Changes do not reach the command for now.", "Changes reach the command again.");
        Reads = reporter.Track();
        foreach (var range in ranges)
        {
            var watch = new ListAndWatch(client, range) { Reporter = reporter };
            _ = watch.FollowAsync(_ => changed.Writer.TryWrite(true), interrupted: null, ending.Token);
        }

        if (ranges.Count > 0)
            _ = FreezeProbe.RunAsync(client, reporter, ending.Token);
    }

    /// <summary>Those of <see cref="ReadNextAsync"/>. A read that also waits, as for a lock, must record its success before that.</summary>
    public Attempts Reads { get; }

    /// <summary>Waits for the end of a burst or for the timeout, and reads. A failure never ends the wait.</summary>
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
                Reads.Succeeded();
                return state;
            }
            catch (LutraException failure)
            {
                Reads.Failed(failure);
                timeout = SettingsHistory.NeedsChange(failure) ? Timeout.InfiniteTimeSpan : RetryDelay;
            }
        }
    }

    public void Dispose()
    {
        ending.Cancel();
        ending.Dispose();
        Reads.Dispose();
    }

    private async Task<bool> ChangesAsync(TimeSpan within, CancellationToken cancellationToken)
    {
        using var timer = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timer.CancelAfter(within);
        await ((Task)changed.Reader.WaitToReadAsync(timer.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return changed.Reader.TryRead(out _);
    }
}
