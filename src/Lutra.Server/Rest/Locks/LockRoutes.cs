using System.Text;
using System.Text.Json;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Recipes.Locks;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Leases;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Rest.Requests;
using Microsoft.AspNetCore.Http;
using static Lutra.Server.Rest.RouteHeaders;

namespace Lutra.Server.Rest.Locks;

/// <summary>The locks of <see cref="LutraLocks"/>.</summary>
internal static class LockRoutes
{
    private const int ValueBytesMax = 4096;
    private const long WaitSecondsMax = 30 * 24 * 3600;

    public static RestRoute[] All =>
    [
        RestRoute.Post("/locks/{**name}", RequiredAccess.Keys, AcquireAsync) with { Honors = IdempotencyKey, IsLongRunning = true },
        RestRoute.Get("/locks/{**name}", RequiredAccess.Keys, InspectAsync),
        RestRoute.Put("/locks/{**name}", RequiredAccess.Keys, RenewAsync),
        RestRoute.Delete("/locks/{**name}", RequiredAccess.Keys, ReleaseAsync) with { Honors = IdempotencyKey },
    ];

    private static async Task AcquireAsync(RestCall call)
    {
        var query = call.ParseQuery(["ttl", "wait", "value", "value_base64", LeaderRequirement.Parameter]);
        var (attempt, wait) = ReadRequest(call, query);

        // Some libraries send an empty body in chunks, so the headers do not tell whether there is one.
        if (call.Http.Request.ContentLength > 0 || (call.Http.Request.Headers.TransferEncoding.Count > 0
            && await RequestBody.ReadAsync(call, ValueBytesMax, static (body, _) => !body.IsEmpty)))
            throw new RefusedException(Problem.Malformed("This route takes no body. Pass 'ttl', 'wait' and 'value' in the query."));
        using var leaderless = await LeaderRequirement.StartAsync(call, query);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Aborted, call.Api.Stopping, leaderless?.Token ?? default);
        try
        {
            // A read refuses a busy lock without a lease or a write, unless an earlier attempt is in the queue.
            if (wait == TimeSpan.Zero && await attempt.Queue.FirstAsync(keysOnly: false, ended.Token) is ({ } holder, _)
                && !await attempt.HasEntryAsync(ended.Token))
                throw Busy(holder);
            var held = await attempt.TryAcquireAsync(wait, ended.Token)
                ?? throw Busy((await attempt.Queue.FirstAsync(keysOnly: false, ended.Token)).Holder);
            ReplyHeld(call, held.Key, held.FencingToken, held.Lease);
        }
        catch (OperationCanceledException) when (leaderless is { Token.IsCancellationRequested: true })
        {
            throw LeaderRequirement.NoLeader();
        }
        catch (OperationCanceledException) when (call.Api.Stopping.IsCancellationRequested)
        {
            throw new LutraException(LutraError.Stopped, "The node is stopping. Request the lock from another node.");
        }
    }

    private static async Task InspectAsync(RestCall call)
    {
        call.RequireNoQuery();
        var keys = new LockQueue(call.Node, NameOf(call)).Range;
        using var sender = await call.RunAsync(
            new RangeOperation(keys, Sort: SortTarget.CreateRevision), new LockJsonFormat(call.Http.Response, keys.From.Length));
        await sender.MeasureAsync();
        await sender.SendAsync();
    }

    private static async Task RenewAsync(RestCall call)
    {
        var entry = await RequireHolderAsync(call);
        ReplyHeld(call, entry.Key, entry.CreateRevision, await call.Node.KeepAliveAsync(entry.Lease, call.Aborted));
    }

    private static Task ReleaseAsync(RestCall call) => LeaseRetries.RevokeAsync(call, LeaseOf(call), () => RequireHolderAsync(call));

    private static long LeaseOf(RestCall call) => call.ParseQuery(["lease"]).Number("lease") is not 0 and var lease
        ? lease
        : throw new RefusedException(Problem.Malformed("'lease' is required: the lease that was returned with the lock."));

    // A lease outlives a key that somebody deletes, so the lease alone does not show that the lock is still held.
    private static async Task<KeyValue> RequireHolderAsync(RestCall call)
    {
        var lease = LeaseOf(call);
        var (holder, _) = await new LockQueue(call.Node, NameOf(call)).FirstAsync(keysOnly: true, call.Aborted);
        return holder?.Lease == lease
            ? holder
            : throw new LutraException(LutraError.LeaseNotFound, $"Lease {lease} does not hold this lock. It may have expired.");
    }

    private static (LockAttempt Attempt, TimeSpan Wait) ReadRequest(RestCall call, QueryParameters query)
    {
        CrossSite.Refuse(call.Http.Request);
        var seconds = query.Number("wait");
        if (seconds > WaitSecondsMax)
            throw new RefusedException(Problem.Malformed($"'wait' must be at most {WaitSecondsMax} seconds. Omit it to wait forever."));
        var value = query.Bytes("value", "value_base64") ?? Encoding.UTF8.GetBytes(call.Client.Host);
        if (value.Length > ValueBytesMax)
            throw new RefusedException(Problem.TooLarge("The value of a lock", value.Length, ValueBytesMax, "bytes", null));
        var hold = PutLease.TimeToLive(query) is { } life ? new HoldOptions { TimeToLive = life } : new HoldOptions();
        var wait = query.Has("wait") ? TimeSpan.FromSeconds(seconds) : Timeout.InfiniteTimeSpan;
        return (new LockAttempt(call, NameOf(call), value, hold), wait);
    }

    private static string NameOf(RestCall call) => call.PrefixInPath("The name of the lock");

    private static RefusedException Busy(KeyValue? holder) => new(new Problem(
        StatusCodes.Status409Conflict, ProblemCodes.LockBusy, "Lock busy",
        holder switch
        {
            null => "The lock was held when the wait ended.",
            { Value.IsEmpty: true } => $"The lock is held with lease {holder.Lease}.",
            _ => $"The lock is held by {Quoted.Of(Encoding.UTF8.GetString(holder.Value.Span))} with lease {holder.Lease}.",
        }));

    private static void ReplyHeld(RestCall call, ReadOnlyMemory<byte> key, Revision token, LeaseStatus lease)
    {
        var output = new RestOutput(call.Http.Response, MediaTypes.Json);
        using (var json = new Utf8JsonWriter(output.Body, LutraJson.WriterOptions))
        {
            LockJsonFormat.BeginEntry(json, key.Span, lease.Lease, token.Value);
            json.WriteNumber("ttl"u8, lease.TtlSeconds);
            json.WriteEndObject();
        }

        output.EndResult();
    }
}
