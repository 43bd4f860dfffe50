using System.Runtime.CompilerServices;
using Lutra.Abstractions.Operations;
using Lutra.Recipes.Transactions;

namespace Lutra.Recipes.Updates;

/// <summary>Runs one client's updates of single keys, each with a commit of its own. Thread-safe.</summary>
internal sealed class SingleUpdates(ILutraClient client)
{
    private const int DoublingsMax = 10;

    private static readonly ConditionalWeakTable<ILutraClient, SingleUpdates> All = [];

    // A function may wait for another update of its key, so it keeps its turn only this long. The time doubles with each loss, so that
    // a function that is merely slow also gets through.
    private static readonly TimeSpan FunctionTimeout = TimeSpan.FromMilliseconds(50);

    private readonly KeyTurns turns = new();
    private readonly UpdatePacing pacing = new(TimeProvider.System);

    public static SingleUpdates Of(ILutraClient client) => All.GetValue(client, static client => new SingleUpdates(client));

    /// <param name="timeToLive">For the key, if the update creates it.</param>
    public async ValueTask<T?> RunAsync<T>(
        ReadOnlyMemory<byte> key, Func<KeyValue?, ValueTask<T?>> update, Func<KeyValue?, T, byte[]> encode, TimeSpan? timeToLive,
        CancellationToken cancellationToken)
        where T : class
    {
        // Checked even if the key exists, so that a wrong value does not show only once it has expired.
        if (timeToLive is { } time)
            ExpiringPut.SecondsOf(time);
        var turn = await turns.TakeAsync(key, cancellationToken).ConfigureAwait(false);
        var pause = TimeSpan.Zero;
        try
        {
            for (var (losses, timeouts) = (0, 0); ; losses++)
            {
                var found = await client.GetAsync(key, cancellationToken: cancellationToken).ConfigureAwait(false);
                T? value;
                using (PassAfter(turn, FunctionTimeout * (1 << Math.Min(timeouts, DoublingsMax))))
                    value = await update(found).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                var updated = value is null ? default : UpdatedValue.Of(found).Put(encode(found, value), timeToLive);
                if (updated.WriteOf(key, found) is not { } write)
                    return value;

                var attempt = new TransactionOperation([AtomicWrite.IsAt(key, found?.ModRevision.Value ?? 0)], [write], []);
                var (succeeded, wait) = await pacing.CommitAsync(client, attempt, found, losses, cancellationToken).ConfigureAwait(false);
                if (succeeded)
                {
                    pause = wait;
                    return value;
                }

                await Task.Delay(wait, cancellationToken).ConfigureAwait(false);
                if (turn.IsPassed)
                    (turn, timeouts) = (await turns.TakeAsync(key, cancellationToken).ConfigureAwait(false), timeouts + 1);
            }
        }
        catch (LutraException failure) when (failure.IsOutage)
        {
            // Otherwise the waiting updates would time out one after another.
            turn.Pass(toAll: true);
            throw;
        }
        finally
        {
            _ = turn.PassAfterAsync(pause);
        }
    }

    private static Timer PassAfter(KeyTurns.Turn turn, TimeSpan timeout) =>
        new(static turn => ((KeyTurns.Turn)turn!).Pass(), turn, timeout, Timeout.InfiniteTimeSpan);
}
