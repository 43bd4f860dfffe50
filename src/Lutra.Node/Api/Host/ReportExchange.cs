using Lutra.Node.Api.Handlers;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Loop;
using Lutra.Raft;

namespace Lutra.Node.Api.Host;

/// <summary>
/// Exchanges <see cref="MemberReport"/>s over the peer connections, which exist with every TLS layout and need no credentials.
/// Concurrent callers share a request, and a peer has at most two reports written for it at a time. Loop only, unless noted.
/// </summary>
internal sealed class ReportExchange(NodeHost host, NodeLoop loop, NodeClock clock, MemberReporter reporter, Action<string> warn)
{
    // A request that has no response after this time may have been lost with its connection.
    private const long RepeatMillis = 1000;

    private readonly Dictionary<(NodeId Peer, bool IsForRoot), Request> requests = [];
    private readonly HashSet<(NodeId Peer, bool IsForRoot)> writing = [];

    /// <summary>Waits for the report of a member until the caller cancels. Thread-safe.</summary>
    /// <returns>The JSON; null if the member is not connected.</returns>
    public async Task<ReadOnlyMemory<byte>?> AskAsync(string memberId, bool isForRoot, CancellationToken cancellationToken)
    {
        var response = await host.Ask((_, _) => Ask(memberId, isForRoot), cancellationToken).ConfigureAwait(false);
        if (response is null)
            return null;

        // On a busy thread pool, the caller's timeout can overtake a response that has arrived.
        await ((Task)response.WaitAsync(cancellationToken)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await response.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public void Receive(NodeId from, ReportFrame frame)
    {
        if (frame.Json is not { } json)
            Respond(from, frame.IsForRoot);
        else if (requests.Remove((from, frame.IsForRoot), out var request))
            request.Response.SetResult(json);
    }

    private Task<ReadOnlyMemory<byte>>? Ask(string memberId, bool isForRoot)
    {
        foreach (var lost in requests.Keys.Where(key => loop.Peers.HelloOf(key.Peer) is null).ToArray())
            requests.Remove(lost);
        if (loop.Replica?.Raft.Configuration.Members.FirstOrDefault(member => member.Id.ToString() == memberId)?.Node is not { } peer
            || loop.Peers.HelloOf(peer) is null)
            return null;

        var request = requests.GetValueOrDefault((peer, isForRoot));
        if (request is null || clock.NowMillis - request.SentMillis >= RepeatMillis)
        {
            if (!loop.Peers.Send(peer, new ReportFrame(isForRoot, Json: null)))
                return null;
            request = new Request(request?.Response ?? new(TaskCreationOptions.RunContinuationsAsynchronously), clock.NowMillis);
            requests[(peer, isForRoot)] = request;
        }

        return request.Response.Task;
    }

    // The report is written on a thread of its own: the loop must not wait for a disk, and a busy thread pool must not look like a fault.
    private void Respond(NodeId peer, bool isForRoot)
    {
        if (!writing.Add((peer, isForRoot)))
            return;
        var status = StatusReport.Status(loop, host.Options);
        var metrics = NodeReporter.Report(host, loop, loopAnswered: true, NodeReporter.Consensus(loop, host.Options));
        var writer = loop.Boundary.TryStartThread("lutra report", () =>
        {
            var json = TryWrite(status, metrics, isForRoot);
            loop.Post(() =>
            {
                writing.Remove((peer, isForRoot));
                if (json is not null)
                    loop.Peers.Send(peer, new ReportFrame(isForRoot, json));
            });
        });

        // The peer asks again.
        if (writer is null)
            writing.Remove((peer, isForRoot));
    }

    private byte[]? TryWrite(NodeStatus status, NodeReport metrics, bool isForRoot)
    {
        try
        {
            var report = reporter.Create(host, status, metrics, isForRoot);
            reporter.AddServerSections?.Invoke(report, isForRoot);
            var json = MemberReportJson.Write(report);
            return json.Length <= ReportFrame.JsonBytesMax ? json : throw new InvalidOperationException($"It has {json.Length} bytes.");
        }
        catch (Exception failure)
        {
            warn($"The status report for a peer could not be written: {failure.Message}");
            return null;
        }
    }

    private sealed record Request(TaskCompletionSource<ReadOnlyMemory<byte>> Response, long SentMillis);
}
