using System.Collections.Concurrent;
using Lutra.Node.Admission;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Api.Handlers;

/// <summary>
/// Takes linearizable reads of this process and waits for their read index. The reading itself happens on the caller's thread.
/// </summary>
internal sealed class ReadHandler(NodeLoop loop, NodeClock clock, LutraNodeOptions options)
{
    private const int PoolMax = 1024;

    private readonly ConcurrentQueue<PooledRead> pool = new();
    private readonly ReadAdmission admission = new(loop, options);
    private readonly Completions completions = new(loop.Boundary);
    private readonly RequestMetrics measures = loop.Metrics.Reads;
    private volatile bool wasUpToDate;

    public RequestCounts Counts => admission.Counts;

    /// <summary>Whether a leader has confirmed any read, be it a client's or that of a check for readiness.</summary>
    public bool WasUpToDate => wasUpToDate;

    /// <summary>This node has had no leader for so long that waiting for one is of no use.</summary>
    public bool IsCutOff => loop.Replica?.Standing is { LeaderMember: 0 } standing
        && clock.NowMillis - standing.LeaderlessSinceMillis >= CatchUp.TimeoutElections * options.ElectionTimeoutMillis;

    public ValueTask UpToDate()
    {
        admission.Enter();
        if (!pool.TryDequeue(out var request))
            request = new PooledRead(this);
        var task = request.Begin(clock.NowMillis + options.RequestTimeoutMillis, measures.Took.Start());
        loop.Post(request);
        return task;
    }

    internal void UpToDate(PooledRead request)
    {
        wasUpToDate = true;
        measures.Took.Stop(request.BeganAt);
        Finished(request);
    }

    internal LutraException RefusalOf(LutraError error, string message) => NodeRefusal.Of(loop, error, message);

    internal void Failed(PooledRead request, LutraError error)
    {
        measures.Failed(error);
        Finished(request);
    }

    private void Finished(PooledRead request)
    {
        admission.Leave();
        completions.Add(request);
    }

    internal void Return(PooledRead request)
    {
        if (pool.Count < PoolMax)
            pool.Enqueue(request);
    }
}
