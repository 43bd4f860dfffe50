using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Watches;

/// <summary>
/// Sends changes as Server-Sent Events, one message per revision with the revision as its id. A client that reconnects with
/// <c>Last-Event-ID</c>, as browsers do, continues after that revision. With <c>initial</c>, every connection begins with
/// the current keys instead.
/// </summary>
internal static class WatchRoutes
{
    private const long ProgressSecondsDefault = 15;
    private const long ProgressSecondsMax = 3600;

    private static readonly string[] Parameters =
    [
        "key", "key_base64", "prefix", "prefix_base64", "from", "from_base64", "to", "to_base64",
        "revision", "initial", "previous", "filter", "progress_seconds", LeaderRequirement.Parameter,
    ];

    public static RestRoute[] All => [RestRoute.Stream("/watch", RequiredAccess.Keys, WatchAsync)];

    private static async Task WatchAsync(RestCall call)
    {
        var query = call.ParseQuery(Parameters, repeatable: "filter");
        var watch = Read(call, query) with { AllowPartialRevisions = true };
        var load = call.Count(watch.Range);
        using var leaderless = await LeaderRequirement.StartAsync(call, query, isDefault: true);
        var stream = new EventStreamWriter(call);
        if (query.Flag("initial"))
        {
            if (query.Has("revision"))
                throw new RefusedException(Problem.Malformed("'initial' begins with the current state. Omit it or 'revision'."));
            watch = watch with { From = (await SendStateAsync(call, stream, watch.Range)).Next };
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(call.Aborted, call.Api.Stopping);

        // The loss of the leader ends only the wait for changes, so that its error does not land within a message.
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(either.Token, leaderless?.Token ?? default);
        var response = call.Http.Response;
        load.AddWatches(1);
        try
        {
            var batches = call.Node.WatchAsync(watch, call.Http.Abort, load, waiting.Token);
            await foreach (var batch in batches.WithCancellation(waiting.Token))
            {
                // The response starts with the first message, so that a refusal still gets its own status.
                if (!response.HasStarted)
                    await stream.BeginAsync(batch.Value!.Batch.Revision);
                await stream.SendAsync(batch.Value!, either.Token);
            }
        }
        catch (LutraException ended) when (response.HasStarted)
        {
            await EndAsync(call, stream, ended);
        }
        catch (OperationCanceledException) when (waiting.IsCancellationRequested && !either.IsCancellationRequested)
        {
            if (!response.HasStarted)
                throw LeaderRequirement.NoLeader();
            await EndAsync(call, stream, LeaderRequirement.NoLeader());
        }
        catch (OperationCanceledException) when (response.HasStarted && !call.Aborted.IsCancellationRequested)
        {
            // The server is stopping; the client continues at another node, after the last id.
        }
        finally
        {
            load.AddWatches(-1);
        }
    }

    private static Task EndAsync(RestCall call, EventStreamWriter stream, LutraException reason)
    {
        call.Record?.End(reason);
        call.Count().CountFailure(reason);
        return stream.EndAsync(ErrorMap.ToProblem(reason), call.Aborted);
    }

    private static async Task<Revision> SendStateAsync(RestCall call, EventStreamWriter stream, KeyRange range)
    {
        using var sender = await call.RunAsync(new RangeOperation(range), new InitialStateFormat(call.Http.Response));
        await sender.MeasureAsync();
        await stream.BeginAsync(sender.Root.Result.Revision);
        await sender.SendAsync();
        return sender.Root.Result.Revision;
    }

    private static WatchOperation Read(RestCall call, QueryParameters query)
    {
        var range = KeyRangeParser.Of(query) ?? KeyRange.All;
        if (query.Texts("filter").FirstOrDefault(filter => filter is not ("no_puts" or "no_deletes")) is { } unknown)
            throw new RefusedException(Problem.Malformed($"'filter' must be no_puts or no_deletes, not {Quoted.Of(unknown)}."));
        var (noPuts, noDeletes) = (query.Texts("filter").Contains("no_puts"), query.Texts("filter").Contains("no_deletes"));
        var seconds = query.Number("progress_seconds", ProgressSecondsDefault);
        if (seconds is < 1 or > ProgressSecondsMax)
            throw new RefusedException(Problem.Malformed($"'progress_seconds' must be from 1 to {ProgressSecondsMax}, not {seconds}."));
        return new WatchOperation(
            range, FirstRevision(call, query), query.Flag("previous"), noPuts, noDeletes, TimeSpan.FromSeconds(seconds));
    }

    // The header takes precedence: a browser reconnects with the original query.
    private static Revision FirstRevision(RestCall call, QueryParameters query)
    {
        var last = call.Http.Request.Headers["Last-Event-ID"];
        if (last.Count == 0)
            return new Revision(query.Number("revision"));
        if (last.Count == 1 && WholeNumber.TryParse(last[0], out var revision) && revision < long.MaxValue)
            return new Revision(revision + 1);
        throw new RefusedException(Problem.Malformed("Last-Event-ID must be the id of the last message, a revision."));
    }
}
