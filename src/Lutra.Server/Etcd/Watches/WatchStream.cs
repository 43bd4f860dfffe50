using System.Collections.Concurrent;
using Lutra.Abstractions.Threading;
using Lutra.Node.Admission;
using Lutra.Node.Api;
using Lutra.Node.Model.Options;
using Lutra.Node.Platform;
using Lutra.Protocol.Etcd;
using Lutra.Protocol.Http;
using Lutra.Server.Calls;
using Lutra.Server.Etcd.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Watches;

/// <summary>
/// One stream of watches. A single loop writes everything: it answers requests in order, then gives each watch with new events a turn, so
/// that no watch starves another and no event precedes the response that the watch was created. While the client is slow the loop waits;
/// events do not pile up, since a watch that falls behind later reads them from the tables.
/// </summary>
internal sealed class WatchStream : IDisposable
{
    private const string DuplicateId = "mvcc: duplicate watch ID provided on the WatchStream";

    /// <summary>The client must read responses before more requests are handled.</summary>
    public const int RequestsPerFlush = 64;

    private static readonly TimeSpan ProgressRetryInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;

    private readonly EtcdCall call;
    private readonly WatchSignal signal;
    private readonly WatchSender sender;
    private readonly ConcurrentQueue<StreamWatch> ready = new();
    private long nextId;
    private bool wasAuthenticated;

    public WatchStream(EtcdCall call)
    {
        this.call = call;
        signal = new WatchSignal(ProgressInterval());
        sender = new WatchSender(call.Reply, call.HeaderAt, call.Api.Options.MessageSizeBytesMax);
    }

    /// <summary>Runs until the client disconnects. A client that has completed its requests, as curl does, still gets events.</summary>
    public async Task RunAsync(Grpc.MessageReader messages)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation, call.Api.Stopping);
        await using var stopped = stop.Token.UnsafeRegister(static signal => ((WatchSignal)signal!).Call(), signal);
        await using var retry = Boundary.Unowned.StartTimer(TimeProvider.System, signal.Call, Never, Never);
        var requests = new WatchRequestReader(messages, call.Client, signal.Call, stop.Token);
        try
        {
            while (true)
            {
                var worked = await HandleRequestsAsync(requests);
                worked |= await DeliverAsync(stop.Token);
                worked |= ready.IsEmpty && sender.SendStreamProgress();
                worked |= SendPeriodicProgress();
                if (!worked)
                    await WaitAsync(retry, stop.Token);
                else if (!await FlushAsync(stop.Token))
                    return;
            }
        }
        catch (OperationCanceledException) when (call.Api.Stopping.IsCancellationRequested)
        {
            if (!call.Aborted.IsCancellationRequested)
                SendFinalProgress();
            throw new GrpcException(EtcdErrors.Stopped);
        }
        catch (LutraException ended)
            when (ended.Error is LutraError.Denied or LutraError.UserRequired or LutraError.InvalidToken or LutraError.AuthRevisionOld)
        {
            // Only after this code does etcd's client log in again and resume its watches. A watch that stays denied is refused then.
            throw new GrpcException(GrpcStatusCode.Unavailable, GrpcException.Of(ended, writes: false).Message) { Refusal = ended };
        }
        finally
        {
            await stop.CancelAsync();
            await requests.EndAsync();
        }
    }

    public void Dispose()
    {
        sender.Close();
        signal.Dispose();
    }

    private ValueTask WaitAsync(ITimer retry, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        if (sender.AwaitsProgress)
            retry.Change(ProgressRetryInterval, Never);
        return signal.Something();
    }

    private bool SendPeriodicProgress()
    {
        if (!signal.IsQuiet)
            return false;
        signal.RestartInterval();
        return sender.SendWatchProgress();
    }

    private async ValueTask<bool> HandleRequestsAsync(WatchRequestReader requests)
    {
        var worked = false;
        for (var left = RequestsPerFlush; left > 0 && requests.TryTake() is { } request; left--)
        {
            worked = true;
            switch (request.RequestUnionCase)
            {
                case V3.WatchRequest.RequestUnionOneofCase.CreateRequest:
                    await CreateAsync(request.CreateRequest);
                    break;
                case V3.WatchRequest.RequestUnionOneofCase.CancelRequest:
                    Cancel(request.CancelRequest.WatchId);
                    break;
                case V3.WatchRequest.RequestUnionOneofCase.ProgressRequest:
                    sender.RequestProgress(call.Node.Revision);
                    break;
            }
        }

        return worked;
    }

    private async ValueTask CreateAsync(V3.WatchCreateRequest request)
    {
        CallerNode node;
        ClientLoad? load = null;
        var record = call.BeginRecord();
        try
        {
            node = (await call.AuthenticateAsync(record)).On(call.Client, record);
            wasAuthenticated = true;
            load = call.Count(WatchCreation.RangeOf(request), node);
            node.CheckWatch(WatchCreation.RangeOf(request));
        }
        catch (LutraException denied)
        {
            record?.End(denied);

            // A stream keeps its first token, so the client could never add a watch again, although it can log in.
            var hasStaleToken = wasAuthenticated && denied.Error == LutraError.InvalidToken;

            // Clients give up a refused watch, but resume those of a stream that has ended.
            if (hasStaleToken || denied.Error is LutraError.Unavailable or LutraError.Stopped)
            {
                SendFinalProgress();
                throw;
            }

            (load ?? call.Count()).CountFailure(denied);
            Refuse(GrpcException.Of(denied, writes: false).Reason);
            return;
        }

        var creation = WatchCreation.Of(request);
        var refusal = creation.Refusal ?? (request.WatchId != 0 && sender.Has(request.WatchId) ? DuplicateId : null);
        if (refusal is not null)
        {
            record?.End(ProblemCodes.InvalidArgument);
            load.CountFailure(ProblemCodes.InvalidArgument);
            Refuse(refusal);
            return;
        }

        var id = request.WatchId != 0 ? request.WatchId : NextId();
        var watch = new StreamWatch(id, request.ProgressNotify, request.Fragment, BecameReady)
        {
            WantsProgressAfterCompaction = request.ProgressNotify && call.IsLutraClient,
        };
        try
        {
            watch.Open(signal => node.OpenWatchReader(creation.Operation, signal), record, load);
        }
        catch (LutraException compacted) when (compacted.Error == LutraError.Compacted)
        {
            record?.End(compacted);
            load.CountFailure(compacted);
            SendStatus(watch.Id, created: true);
            sender.SendCompacted(watch.Id, compacted);
            return;
        }
        catch (LutraException refused) when (refused.Error is LutraError.Overloaded or LutraError.TooLarge)
        {
            record?.End(refused);
            load.CountFailure(refused);
            Refuse(GrpcException.Of(refused, writes: false).Message);
            return;
        }

        // A client that gave no start revision resumes after the one in this header, so that must be where the watch begins.
        var header = request.StartRevision == 0 ? call.HeaderAt(new Revision(watch.Reader.Watcher.Before)) : call.Header();
        sender.Add(watch);
        WatchResponseWriter.WriteStatus(call.Reply, header, watch.Id, created: true);
        watch.Signal();
    }

    private TimeSpan ProgressInterval()
    {
        var configured = call.Api.Options.WatchProgressInterval;
        return call.IsLutraClient && configured > WatchTuning.ResumeProgressInterval ? WatchTuning.ResumeProgressInterval : configured;
    }

    // A program may not expect a response without events, so it is spared one in a store that is never compacted.
    private void SendFinalProgress() =>
        sender.SendFinalProgress(includesUnrequested: HistoryLimits.Of(call.Node.Options).AreSet || call.Node.CompactRevision.Value > 0);

    private long NextId()
    {
        while (sender.Has(nextId))
            nextId++;
        return nextId++;
    }

    private void Cancel(long id)
    {
        if (sender.Remove(id))
            SendStatus(id, canceled: true);
    }

    private async ValueTask<bool> DeliverAsync(CancellationToken stop)
    {
        var worked = false;
        for (var turns = ready.Count; turns > 0 && ready.TryDequeue(out var watch); turns--)
        {
            watch.ClearSignal();
            if (watch.IsClosed)
                continue;

            // No status can follow half a message, so a deadline or a shutdown takes effect between responses.
            stop.ThrowIfCancellationRequested();
            worked |= await sender.SendEventsAsync(watch, call.Aborted);
            if (sender.UnflushedBytes >= WatchSender.FlushBytes && !await FlushAsync(stop))
                throw new OperationCanceledException(stop);
        }

        return worked;
    }

    private void SendStatus(long id, bool created = false, bool canceled = false) =>
        WatchResponseWriter.WriteStatus(call.Reply, call.Header(), id, created, canceled);

    private void Refuse(string reason) =>
        WatchResponseWriter.WriteStatus(call.Reply, call.Header(), WatchSender.NoWatch, created: true, canceled: true, reason: reason);

    private void BecameReady(StreamWatch watch)
    {
        ready.Enqueue(watch);
        signal.Call();
    }

    private ValueTask<bool> FlushAsync(CancellationToken stop)
    {
        sender.UnflushedBytes = 0;
        return call.Reply.FlushAsync(stop);
    }
}
