using Lutra.Node.Admission;
using Lutra.Node.Api.Audit;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Logging;
using Lutra.Server.Transport.Tls;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Etcd;

/// <summary>Runs a method independently of its transport: checks access, applies the deadline and maps refusals to etcd's errors.</summary>
/// <param name="metadata">Returns a metadata value by its lower-case name, or null.</param>
/// <param name="certificate">Null without TLS.</param>
/// <param name="deadline">Null: none.</param>
/// <param name="aborted">Cancelled when the client disconnects.</param>
internal sealed class EtcdInvocation(
    EtcdApi api, ClientAccount client, Func<string, string?> metadata, CallerCertificate? certificate,
    MessageWriter reply, CancellationTokenSource? deadline, CancellationToken aborted)
{
    /// <param name="requests">Holds the message already if the method takes only one.</param>
    public async Task RunAsync(EtcdMethod method, MessageReader requests)
    {
        // The refusal is not "no leader", because etcd's Go client would end the watches that it is resuming instead of trying again.
        if (method is StreamingMethod { RequiresCluster: true }
            && !await LeaderWait.WaitForStartAsync(api.Node, EtcdCall.RequiresLeader(metadata), aborted))
            throw new GrpcException(GrpcStatusCode.Unavailable, "This node has had no leader since it started.");
        using var leaderless = method.IsOpenEnded && EtcdCall.RequiresLeader(metadata)
            ? LeaderTimeout.Start(api.Node, api.Options.Time)
            : null;
        using var linked = leaderless is not null
            ? CancellationTokenSource.CreateLinkedTokenSource(aborted, deadline?.Token ?? default, leaderless.Token)
            : deadline is null ? null : CancellationTokenSource.CreateLinkedTokenSource(aborted, deadline.Token);
        EtcdCall? call = null;
        var requestBytes = method is SingleRequestMethod ? requests.Message.Length : 0;
        var began = api.SlowRequests?.Begin() ?? 0;
        try
        {
            var node = api.Node;
            call = new EtcdCall(api, node, client, metadata, certificate, reply, linked?.Token ?? aborted)
            {
                MethodPath = method.Path,
                Request = requests,
                Record = method is StreamingMethod
                    ? null
                    : AccessRecords.Begin(node, method.Path, client, method.Access, method.IsOpenEnded),
                Aborted = aborted,
                Deadline = deadline?.Token ?? default,
            };
            await call.CheckNodeAsync(method);
            await call.AuthorizeAsync(method);
            if (!method.HasKey)
                call.Count();
            switch (method)
            {
                case SingleRequestMethod single:
                    // A call that does not have to wait would never notice that its deadline has expired.
                    call.Deadline.ThrowIfCancellationRequested();
                    await single.Handle(call, requests.Message);
                    break;
                case StreamingMethod streaming:
                    // Send the response headers at once: some clients wait for them before they send their first message.
                    await reply.FlushAsync(call.Cancellation);
                    await streaming.Handle(call, requests);
                    break;
            }

            call.Record?.End(AccessRecord.Ok);
        }
        catch (Exception failure) when (RecordAndPass(method, call, failure))
        {
            throw;
        }
        catch (LutraException refused)
        {
            throw GrpcException.Of(refused, method.Writes);
        }
        catch (OperationCanceledException) when (deadline is { IsCancellationRequested: true })
        {
            throw new GrpcException(EtcdErrors.DeadlineExceeded);
        }
        catch (OperationCanceledException) when (call is not null && leaderless is { Token.IsCancellationRequested: true })
        {
            throw call.NoLeader;
        }
        finally
        {
            if (method.IsShort && call?.Load is { } load)
                api.SlowRequests?.End(began, client, load, call.Keys, requestBytes, reply.SentBytes);
            else if (method is SingleRequestMethod)
                call?.Load?.Add(LoadCount.SentBytes, reply.SentBytes);
        }
    }

    /// <summary>The status with which a failed call ends and is counted; null if the client has disconnected or cancelled it.</summary>
    public static GrpcException? ErrorOf(
        Exception failure, string path, ILogger logger, CancellationTokenSource? deadline, CancellationToken aborted)
    {
        switch (failure)
        {
            case GrpcException error:
                return error;
            case LutraException refused:
                return GrpcException.Of(refused, writes: false);
            case OperationCanceledException when deadline is { IsCancellationRequested: true }:
                return new GrpcException(EtcdErrors.DeadlineExceeded);
            case var _ when aborted.IsCancellationRequested:
                return null;
            default:
                logger.EtcdCallFailed(path, failure);
                return new GrpcException(GrpcStatusCode.Internal, "internal error: see the node's log");
        }
    }

    /// <summary>The code under which a failure is counted for its client.</summary>
    public static string CodeOf(Exception failure) => failure is GrpcException { Refusal: null } error
        ? AccessRecords.CodeOf(error.Code)
        : AccessRecords.CodeOf((failure as GrpcException)?.Refusal ?? failure);

    // An exception filter that never matches, because a second throw would double the cost of a refusal.
    private bool RecordAndPass(EtcdMethod method, EtcdCall? call, Exception failure)
    {
        if (failure is GrpcException { Refusal: null } error)
            call?.Record?.End(error.Code, error.Message);
        else
            call?.Record?.End((failure as GrpcException)?.Refusal ?? failure);
        var isLate = method.IsShort && failure is OperationCanceledException && deadline is { IsCancellationRequested: true };
        var load = call?.Load ?? client.Count(method.Path, call?.Node.Caller.Name, key: []);
        return load.CountFailure(isLate ? AccessRecords.CodeOf(GrpcStatusCode.DeadlineExceeded) : CodeOf(failure));
    }
}
