using System.Collections.Concurrent;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Node.Admission;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Inputs;
using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Api.Handlers;

/// <summary>
/// Takes writes of this process: checks, counts and encodes them, posts them to the loop, and completes them on the thread pool.
/// </summary>
internal sealed class WriteHandler(NodeLoop loop, NodeClock clock, LutraNodeOptions options, ulong origin, ReadHandler reads)
{
    private const int PoolMax = 1024;

    private readonly ConcurrentQueue<PooledWrite> pool = new();
    private readonly WriteAdmission admission = new(loop, clock, options, origin);
    private readonly Completions completions = new(loop.Boundary);
    private readonly RequestMetrics measures = loop.Metrics.Writes;

    public RequestCounts Counts => admission.Counts;

    /// <summary>Writes that wait for space may fill the <see cref="WriteWindow"/>, so deletions bypass it meanwhile.</summary>
    public bool AwaitsSpace => loop.Replica is { Requests.AwaitsSpace: true };

    /// <summary>Whether <see cref="Write"/> runs a <see cref="WriteProbe"/> on the calling thread.</summary>
    public bool ChecksKeys => loop.Replica is { Storage.CanBeRepaired: false };

    /// <summary>The result is certain unless it is "outcome unknown". Cancelling the waiting does not cancel the write.</summary>
    public ValueTask<OperationResult> Write(Command command, WriteOptions write, in Caller caller)
    {
        var request = Prepare(command, write, caller);
        var task = request.Ended;
        if (CheckPermission(command, caller) is null)
            loop.Post(request);
        else
            _ = ConfirmDenialAsync(command, caller, request, [request]);
        return task;
    }

    /// <summary>Does two writes that enter the log together, in this order, so that they cost one disk write.</summary>
    /// <param name="options">For the second one.</param>
    public (Task<OperationResult> First, Task<OperationResult> Second) WritePair(Command first, Command second, WriteOptions options, in Caller caller)
    {
        var last = Prepare(second, options, caller);
        try
        {
            var request = Prepare(first, default, caller);
            var ended = (request.Ended.AsTask(), last.Ended.AsTask());
            var pair = new PairInput(request, last);
            if (CheckPermission(second, caller) is null)
                loop.Post(pair);
            else
                _ = ConfirmDenialAsync(second, caller, pair, [request, last]);
            return ended;
        }
        catch
        {
            admission.Leave(last.Command.Length);
            throw;
        }
    }

    /// <summary>
    /// Waits until the log has reached a feature level, at most for the request timeout. A new cluster reaches it shortly after its first
    /// election. <see cref="Write"/> refuses the command if the level is still missing.
    /// </summary>
    public async ValueTask WaitForFeatureLevelAsync(uint level, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(options.RequestTimeoutMillis);
        try
        {
            while (loop.Replica is { } replica && replica.Keyspace.FeatureLevel < level)
                await Polling.DelayAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The write that follows is refused with the reason.
        }
    }

    private Refusal? CheckPermission(Command command, in Caller caller) =>
        loop.Replica is { } replica ? AuthCheck.Check(replica.Keyspace.Auth, pin: null, caller, command) : null;

    /// <summary>Keeps a denied write out of the log. This node may not have applied a grant yet, so it catches up first.</summary>
    private async Task ConfirmDenialAsync(Command command, Caller caller, LoopInput input, PooledWrite[] requests)
    {
        try
        {
            await reads.UpToDate().ConfigureAwait(false);
        }
        catch (LutraException unconfirmed)
        {
            Array.ForEach(requests, request => request.Failed(unconfirmed.Error, unconfirmed.Message));
            return;
        }

        if (CheckPermission(command, caller) is { } refusal)
            Array.ForEach(requests, request => request.Applied(new AppliedEntry(default, null, refusal)));
        else
            loop.Post(input);
    }

    private PooledWrite Prepare(Command command, WriteOptions write, in Caller caller)
    {
        var admitted = admission.Admit(command, write.IdempotencyKey, caller);
        if (!pool.TryDequeue(out var request))
            request = new PooledWrite(this);
        request.Begin(admitted.Number, admitted.Command, clock.NowMillis + options.RequestTimeoutMillis, measures.Took.Start());
        return request;
    }

    internal void Applied(PooledWrite request)
    {
        measures.Took.Stop(request.BeganAt);
        Finished(request);
    }

    internal LutraException RefusalOf(LutraError error, string message) => NodeRefusal.Of(loop, error, message);

    internal void Failed(PooledWrite request, LutraError error)
    {
        measures.Failed(error);
        Finished(request);
    }

    private void Finished(PooledWrite request)
    {
        admission.Leave(request.Command.Length);
        completions.Add(request);
    }

    internal void Return(PooledWrite request)
    {
        if (pool.Count < PoolMax)
            pool.Enqueue(request);
    }
}
