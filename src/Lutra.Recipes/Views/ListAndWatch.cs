using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text;
using Lutra.Abstractions.Watches;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Keys;
using Lutra.Recipes.Stores;

namespace Lutra.Recipes.Views;

/// <summary>Lists a range and watches it from there. When the watch cannot continue, lists again and reports the difference.</summary>
internal sealed class ListAndWatch(ILutraClient client, KeyRange range)
{
    private const int RetryDelayMaxMillis = 500;

    private static readonly TimeSpan RefusalDelay = TimeSpan.FromSeconds(1);

    // The keys that the caller has, each with the revision of its value. Latin-1 maps any bytes to a string and back.
    private Dictionary<string, Revision> delivered = [];
    private Revision deliveredAt;

    /// <summary>If set, batches without events are passed on too.</summary>
    public TimeSpan? ProgressEvery { get; init; }

    public ProgressRequests? ProgressRequests { get; init; }

    /// <summary>Whether the first list may come from an embedded node that is cut off.</summary>
    public bool MayBeginLocally { get; init; }

    /// <summary>Reports lasting failures. Null: they are reported with those of the client's other watches.</summary>
    public FailureReporter? Reporter { get; init; }

    /// <summary>Whether somebody waits for the first batch and learns of a refusal that way, so that it need not be reported.</summary>
    public bool IsFirstBatchAwaited { get; init; }

    /// <summary>How the latest list was read.</summary>
    public ReadOptions ListOptions { get; private set; }

    /// <summary>The number of keys as of the latest batch.</summary>
    public int KeyCount => delivered.Count;

    /// <summary>Whether the latest batch comes from a list.</summary>
    public bool HasListedLast { get; private set; }

    /// <summary>
    /// Applies batches until it is cancelled or the store has stopped. It also outlives refusals, such as a denied permission.
    /// </summary>
    /// <param name="interrupted">Gets the reason before each new attempt; null after a cancellation or a disposal.</param>
    public async Task FollowAsync(Action<WatchBatch> apply, Action<LutraException?>? interrupted, CancellationToken cancellationToken)
    {
        using var attempts = Track();
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await foreach (var batch in RunAsync(attempts, cancellationToken).ConfigureAwait(false))
                    apply(batch);
            }
            catch (Exception failure) when (failure is LutraException or OperationCanceledException or ObjectDisposedException)
            {
                interrupted?.Invoke(failure as LutraException);
                if (failure is LutraException { IsClientDisposed: true }
                    || client is IEmbeddedStore { Ending.IsCancellationRequested: true })
                    return;
                var isAwaited = IsFirstBatchAwaited && deliveredAt == default;
                if (failure is LutraException && !isAwaited && !cancellationToken.IsCancellationRequested)
                    attempts.Failed(failure);
                await Task.Delay(RefusalDelay, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Outlives outages and compactions, but throws a refusal.</summary>
    public async IAsyncEnumerable<WatchBatch> RunAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var attempts = Track();
        await foreach (var batch in RunAsync(attempts, cancellationToken).ConfigureAwait(false))
            yield return batch;
    }

    private Attempts Track() => (Reporter ?? ClientFailures.Of(client).Watches).Track();

    // A further run yields the difference from the end of the previous one.
    private async IAsyncEnumerable<WatchBatch> RunAsync(Attempts attempts, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var hasBegun = false;
        while (true)
        {
            var batches = AttemptAsync(attempts, cancellationToken).GetAsyncEnumerator(cancellationToken);
            await using (batches.ConfigureAwait(false))
            {
                while (await TryMoveNextAsync(batches, attempts).ConfigureAwait(false))
                {
                    deliveredAt = batches.Current.Revision;
                    if (!hasBegun || !batches.Current.Events.IsEmpty || ProgressEvery is not null)
                        yield return batches.Current;
                    hasBegun = true;
                }
            }

            await Task.Delay(Random.Shared.Next(RetryDelayMaxMillis), cancellationToken).ConfigureAwait(false);
        }
    }

    private async ValueTask<bool> TryMoveNextAsync(IAsyncEnumerator<WatchBatch> batches, Attempts attempts)
    {
        try
        {
            return await batches.MoveNextAsync().ConfigureAwait(false);
        }
        catch (LutraException failure) when (failure.Error is LutraError.Compacted or LutraError.Unavailable or LutraError.Overloaded or LutraError.OutcomeUnknown)
        {
            attempts.Failed(failure);
            return false;
        }
        catch (LutraException failure) when (failure.Error == LutraError.FutureRevision)
        {
            attempts.Failed(failure);
            ForgetRevisions();
            return false;
        }
    }

    private async IAsyncEnumerable<WatchBatch> AttemptAsync(Attempts attempts, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var listed = await ListChangesAsync(cancellationToken).ConfigureAwait(false);
        var watch = new WatchOperation(range, listed.Revision.Next, ProgressEvery: ProgressEvery)
        {
            ContinuesRead = true,
            ProgressRequests = ProgressRequests,
            Attempts = attempts,
        };
        HasListedLast = true;
        yield return listed;
        HasListedLast = false;
        await foreach (var batch in client.WatchAsync(watch, cancellationToken).ConfigureAwait(false))
        {
            // A list alone is no success: if only the watch fails, the failure would end and begin again at every attempt.
            attempts.Succeeded();
            foreach (var change in batch.Events)
            {
                if (change.IsDelete)
                    delivered.Remove(NameOf(change.Current));
                else
                    delivered[NameOf(change.Current)] = change.Current.ModRevision;
            }

            yield return batch;
        }
    }

    // Any page can fail, so nothing counts as delivered before the last one has arrived.
    private async ValueTask<WatchBatch> ListChangesAsync(CancellationToken cancellationToken)
    {
        var current = new Dictionary<string, Revision>();
        var changes = ImmutableArray.CreateBuilder<WatchEvent>();
        var revision = Revision.None;
        ListOptions = MayBeginLocally && deliveredAt == default
            ? await client.BestReadOptionsAsync(range, cancellationToken).ConfigureAwait(false)
            : default;
        var pager = new RangePager(client, ListOptions);
        await foreach (var page in pager.PagesAsync(new RangeOperation(range), cancellationToken).ConfigureAwait(false))
        {
            revision = page.Revision;
            if (revision < deliveredAt)
                ForgetRevisions();
            foreach (var found in page.KeyValues)
            {
                var name = NameOf(found);
                current[name] = found.ModRevision;
                if (delivered.GetValueOrDefault(name) != found.ModRevision)
                    changes.Add(new WatchEvent(IsDelete: false, found, null));
            }
        }

        foreach (var name in delivered.Keys.Where(name => !current.ContainsKey(name)))
            changes.Add(new WatchEvent(IsDelete: true, new KeyValue(Encoding.Latin1.GetBytes(name), default, Revision.None, revision, 0), null));
        delivered = current;
        return new WatchBatch(revision, changes.DrainToImmutable());
    }

    // The store was replaced, so an equal revision no longer means an equal value.
    private void ForgetRevisions() => (delivered, deliveredAt) = (delivered.ToDictionary(key => key.Key, _ => Revision.None), default);

    private static string NameOf(KeyValue found) => Encoding.Latin1.GetString(found.Key.Span);
}
