using System.Runtime.CompilerServices;
using Lutra.Client.Login;
using Lutra.Recipes.Failures;

namespace Lutra.Client.Retry;

/// <summary>
/// A watch that continues at another server when one fails, from the revision after the last delivered one. Before its first batch it gives
/// up after the timeout of a call; later it retries until it is cancelled, and reports a failure that lasts.
/// </summary>
internal sealed class ResumingWatch(
    IReadOnlyList<ILutraClient> endpoints, LutraClientOptions options, EndpointHealth health, ClientLifetime life, LoginSession? session,
    FailureReporter reporter)
{
    public async IAsyncEnumerable<WatchBatch> FollowAsync(WatchOperation watch, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, life.Ended);
        using var ownAttempts = reporter.Track();
        var attempts = watch.Attempts ?? ownAttempts;
        var started = options.Time.GetTimestamp();
        var hasBegun = false;
        var failures = 0;
        var absent = 0;
        var hasLoggedInAgain = false;
        var turns = new EndpointRotation(endpoints.Count, health.Preferred);
        while (true)
        {
            if (life.HasEnded)
                throw ClientLifetime.Stopped();
            LutraException? failure = null;
            var login = session?.LoginAt(options.Endpoints[turns.Current]);
            var batches = endpoints[turns.Current].WatchAsync(watch, either.Token).GetAsyncEnumerator(either.Token);
            await using var batchesScope = batches.ConfigureAwait(false);
            var hasConnected = false;
            while (true)
            {
                try
                {
                    if (!hasConnected)
                        await health.CheckAsync(turns.Current, CallSafety.Read, failures / endpoints.Count, either.Token).ConfigureAwait(false);
                    if (!hasConnected && failures > 0 && watch.ContinuesRead)
                        await CheckRevisionAsync(turns.Current, watch, either.Token).ConfigureAwait(false);
                    hasConnected = true;
                    if (!await batches.MoveNextAsync().ConfigureAwait(false))
                        break;
                }
                catch (Exception broken) when (life.Caused(broken, cancellationToken))
                {
                    throw ClientLifetime.Stopped(broken);
                }
                catch (LutraException over) when (session is not null && !hasLoggedInAgain && LoginSession.IsOver(over.Error))
                {
                    session.Forget(options.Endpoints[turns.Current], login);
                    hasLoggedInAgain = true;
                    failure = over;
                    break;
                }
                catch (LutraException refused) when (refused.IsOutage)
                {
                    // Another server, or this one later, may accept the watch.
                    failure = refused;
                    break;
                }
                catch (LutraException refused) when (Refusals.IsOfAccess(refused))
                {
                    throw Refusals.Explain(refused, options.Credentials, options.Tls, new RangeOperation(watch.Range));
                }

                // Progress always advances the revision to resume from. The caller gets it only on request, and only if it is new.
                var isHidden = hasBegun && batches.Current.Events.IsEmpty
                    && (watch.ProgressEvery is null || batches.Current.Revision.Value < watch.From.Value);
                if (failures > 0 || !hasBegun)
                    health.Succeeded(turns.Current, wasFirstChoice: true);
                attempts.Succeeded();
                hasBegun = true;
                hasLoggedInAgain = false;
                failures = 0;
                var hasReachedFrom = watch.HasReachedFrom || watch.From == Revision.None || !batches.Current.Events.IsEmpty;
                watch = watch with { From = new Revision(batches.Current.Revision.Value + 1), HasReachedFrom = hasReachedFrom };
                if (!isHidden)
                    yield return batches.Current;
            }

            failures++;
            if (failure is null || !LoginSession.IsOver(failure.Error))
            {
                var failed = turns.Current;
                turns.Next(Endpoints.Find(options.Endpoints, failure?.Leader?.Address));
                health.Failed(failed, turns.Current, failure);
                attempts.Failed(failure ?? new LutraException(LutraError.Unavailable, "The server closed the watch."));
                hasLoggedInAgain = false;
            }

            absent = EndpointHealth.IsAbsent(failure) ? absent + 1 : 0;
            if (failure is not null && !hasBegun && (health.IsHopeless(absent, started) || options.Time.GetElapsedTime(started) >= options.Timeout))
                throw failure;
            var error = failure?.Error ?? LutraError.Unavailable;
            var wait = options.Retry.Decide(CallSafety.Read, error, failures, endpoints.Count, options.Random.NextDouble());
            try
            {
                await Task.Delay(wait ?? options.Retry.BackoffMax, options.Time, either.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // The client was disposed; the next iteration reports it.
            }
        }
    }

    // The read is linearizable, so a member that merely lags behind passes.
    private async Task CheckRevisionAsync(int endpoint, WatchOperation watch, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(options.Timeout, options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            var probe = RangeOperation.ProbeOf(watch.Range);
            var found = await endpoints[endpoint].RangeAsync(probe, default, either.Token).ConfigureAwait(false);
            if (found.Revision.Next < watch.From)
                throw new LutraException(LutraError.FutureRevision, $"The store was replaced: its revision went back to {found.Revision}.");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new LutraException(LutraError.Unavailable, $"{options.Endpoints[endpoint]} timed out.");
        }
    }
}
