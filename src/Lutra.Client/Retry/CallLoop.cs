using System.Runtime.CompilerServices;
using Lutra.Client.Connections;
using Lutra.Client.Login;
using Lutra.Recipes.Diagnostics;

namespace Lutra.Client.Retry;

/// <summary>
/// Tries a call at one server after another until it succeeds, its time is up or a retry would be unsafe. A server that rejects a call may
/// name the leader, which is tried next if it is one of the client's endpoints. Other addresses are ignored, because a server must not be
/// able to direct credentials elsewhere.
/// </summary>
internal sealed class CallLoop(
    IReadOnlyList<ILutraClient> endpoints, LutraClientOptions options, EndpointHealth health, ClientLifetime life, LoginSession? session = null)
{
    private const int PageBytesMax = 16 * 1024 * 1024;

    private static readonly StoreDiagnostics Diagnostics = StoreDiagnostics.Client;

    /// <summary>Runs a call that concerns no keys.</summary>
    public ValueTask<T> RunAsync<T>(
        CallSafety safety, Func<ILutraClient, CancellationToken, ValueTask<T>> call, CancellationToken cancellationToken,
        [CallerMemberName] string method = "") => RunAsync(safety, request: null, call, cancellationToken, method: method);

    /// <param name="request">Has the keys to name if access is denied.</param>
    /// <param name="canShrink">See <see cref="ReadOptions.CanShrink"/>.</param>
    /// <param name="method">The client's method, for traces and metrics.</param>
    public ValueTask<T> RunAsync<T>(
        CallSafety safety, Operation? request, Func<ILutraClient, CancellationToken, ValueTask<T>> call,
        CancellationToken cancellationToken, bool canShrink = false, [CallerMemberName] string method = "") =>
        Diagnostics.IsEnabled
            ? Diagnostics.RunAsync(method, target => TryServersAsync(safety, request, call, canShrink, target, cancellationToken))
            : TryServersAsync(safety, request, call, canShrink, null, cancellationToken);

    private async ValueTask<T> TryServersAsync<T>(
        CallSafety safety, Operation? request, Func<ILutraClient, CancellationToken, ValueTask<T>> call, bool canShrink, CallTarget? target,
        CancellationToken cancellationToken)
    {
        if (life.HasEnded)
            throw ClientLifetime.Stopped();
        cancellationToken.ThrowIfCancellationRequested();
        using var deadline = new CancellationTokenSource(options.Timeout, options.Time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, life.Ended);
        var turns = new EndpointRotation(endpoints.Count, health.Preferred);
        LutraException? unknown = null;
        LutraException? tlsRefusal = null;
        string? reason = null;
        var hasLoggedInAgain = false;
        var absent = 0;
        var started = options.Time.GetTimestamp();
        for (var failures = 0; ;)
        {
            var index = turns.Current;
            target?.Server = options.Endpoints[index];
            var login = session?.LoginAt(options.Endpoints[index]);
            LutraException failure;
            try
            {
                var result = await AttemptAsync(
                    safety, call, canShrink, index, failures / endpoints.Count, deadline.Token, stop.Token, cancellationToken)
                    .ConfigureAwait(false);
                health.Succeeded(index, wasFirstChoice: failures == 0);
                return result;
            }
            catch (LutraException refused)
            {
                failure = refused;
            }
            catch (OperationCanceledException)
            {
                // The caller may have given up because this server hangs.
                turns.Next(null);
                health.Failed(index, turns.Current, cause: null);
                throw;
            }

            // The call was certainly not done, and a new token may help, once.
            if (session is not null && !hasLoggedInAgain && LoginSession.IsOver(failure.Error))
            {
                session.Forget(options.Endpoints[index], login);
                hasLoggedInAgain = true;
                continue;
            }

            failures++;
            turns.Next(Endpoints.Find(options.Endpoints, failure.Leader?.Address));
            hasLoggedInAgain = false;

            // The deadline may cut the last attempt short, which then says nothing about why the call failed.
            var isCutShort = failure.InnerException is OperationCanceledException && deadline.IsCancellationRequested;

            // A write whose connection is closed cannot tell that its certificate was the reason, so an earlier cause says more.
            var hasCause = !isCutShort && failure.Error != LutraError.OutcomeUnknown;
            if (failure.Error is LutraError.Unavailable or LutraError.Stopped or LutraError.OutcomeUnknown)
                health.Failed(index, turns.Current, hasCause ? failure : null);
            else
                health.Answered(index);
            if (failure.Error == LutraError.OutcomeUnknown)
                unknown = failure;
            if (HttpConnections.IsTlsRefusal(failure))
                tlsRefusal = failure;
            if (failure.InnerException is not OperationCanceledException)
                reason = failure.Message;
            else if (reason is not null && isCutShort)
                failure = new LutraException(failure.Error, $"{failure.Message} An earlier attempt failed: {reason}", failure);
            absent = EndpointHealth.IsAbsent(failure) ? absent + 1 : 0;
            var wait = options.Retry.Decide(safety, failure.Error, failures, endpoints.Count, options.Random.NextDouble());
            if (wait is null || health.IsHopeless(absent, started) || life.HasEnded
                || !await WaitAsync(wait.Value, deadline.Token, stop.Token).ConfigureAwait(false))
            {
                cancellationToken.ThrowIfCancellationRequested();
                throw Final(safety, Refusals.Explain(WithRefusal(failure, tlsRefusal), options.Credentials, options.Tls, request), unknown);
            }
        }
    }

    private async ValueTask<T> AttemptAsync<T>(
        CallSafety safety, Func<ILutraClient, CancellationToken, ValueTask<T>> call, bool canShrink, int index, int round,
        CancellationToken deadline, CancellationToken stop, CancellationToken cancellationToken)
    {
        // A write that cannot be repeated gets all the remaining time: giving up early would only make its outcome unknown.
        var time = safety == CallSafety.WriteOnce ? options.Timeout : options.AttemptTimeout;

        // A write has been applied whatever the size of its response.
        var bytesMax = safety != CallSafety.Read ? long.MaxValue : canShrink ? PageBytesMax : HttpConnections.ResponseBytesMax;
        using var attempt = new Attempt(options.Time, time, bytesMax, deadline, stop);
        var mayBeDone = false;
        try
        {
            await health.CheckAsync(index, safety, round, attempt.Token).ConfigureAwait(false);
            mayBeDone = safety != CallSafety.Read;
            return await call(endpoints[index], attempt.Token).ConfigureAwait(false);
        }
        catch (Exception broken) when (life.Caused(broken, cancellationToken))
        {
            throw mayBeDone
                ? new LutraException(LutraError.OutcomeUnknown, "This client was disposed before the response arrived: the write may or may not have been applied.", broken)
                : ClientLifetime.Stopped(broken);
        }
        catch (LutraException broken)
            when (canShrink && attempt.HasResponseBegun && broken is { Error: LutraError.Unavailable, InnerException: not null })
        {
            // A server that needs the memory breaks off a large response that is read slowly, and would do so again.
            throw new LutraException(LutraError.TooLarge, broken.Message, broken);
        }
        catch (OperationCanceledException late) when (!cancellationToken.IsCancellationRequested)
        {
            var name = Endpoints.Name(options.Endpoints[index]);
            throw mayBeDone
                ? new LutraException(LutraError.OutcomeUnknown,
                    $"The request to {name} timed out: the write may or may not have been applied.", late)
                : new LutraException(LutraError.Unavailable, $"The request to {name} timed out.", late);
        }
    }

    // Returns false if the time is up.
    private async ValueTask<bool> WaitAsync(TimeSpan wait, CancellationToken deadline, CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline, stop);
        if (either.IsCancellationRequested)
            return false;
        if (wait == TimeSpan.Zero)
            return true;
        try
        {
            await Task.Delay(wait, options.Time, either.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    // A server that is down must not hide that a certificate was refused at another.
    private static LutraException WithRefusal(LutraException last, LutraException? tlsRefusal)
    {
        if (tlsRefusal is null || last.Error != LutraError.Unavailable || HttpConnections.IsTlsRefusal(last))
            return last;
        var isNamed = last.Message.Contains(tlsRefusal.Message, StringComparison.Ordinal);
        return new(last.Error, isNamed ? last.Message : $"{last.Message} {tlsRefusal.Message}", tlsRefusal) { Leader = last.Leader };
    }

    // A rejection only proves that the last attempt did nothing. An earlier attempt that was not answered may still take effect.
    private static LutraException Final(CallSafety safety, LutraException last, LutraException? unknown) =>
        safety == CallSafety.Read || unknown is null || last.Error == LutraError.OutcomeUnknown
            ? Again(last)
            : new LutraException(
                LutraError.OutcomeUnknown, $"The write may or may not have been applied: one attempt got no response, and the last one was rejected: {last.Message}", last)
            {
                Leader = last.Leader,
            };

    private static LutraException Again(LutraException failure) => new(failure.Error, failure.Message, failure) { Leader = failure.Leader };
}
