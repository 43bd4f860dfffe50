using System.Diagnostics.Metrics;
using Lutra.Storage.Files;

namespace Lutra.Node.Api.Host;

/// <summary>The state of one node as instruments of the meter "Lutra.Node", for programs that embed it.</summary>
internal sealed class NodeMeter : IDisposable
{
    private static readonly Meter OfProcess = new("Lutra");

    private readonly Meter meter;

    // All instruments are observable, because the listeners of other kinds would run on the node's threads.
    static NodeMeter() => OfProcess.CreateObservableCounter("lutra.disk.syncs", static () => DiskMeter.Syncs);

    public NodeMeter(NodeLifecycle node)
    {
        meter = new Meter(new MeterOptions("Lutra.Node") { Tags = [new("lutra.node", node.Options.Label)] });
        meter.CreateObservableGauge("lutra.node.leading", () => node.Standing?.Role == NodeRole.Leader ? 1 : 0, "1", "1 if this node is the leader, otherwise 0.");
        meter.CreateObservableGauge("lutra.node.term", () => (long)(node.Standing?.Term ?? 0), "{term}", "The current Raft term.");
        meter.CreateObservableGauge("lutra.node.revision", () => node.Revision.Value, "{revision}", "The newest revision that the node has applied.");
        meter.CreateObservableGauge("lutra.node.leaderless", () => node.TimeWithoutLeader.TotalSeconds, "s", "Time since this node last had a leader.");
        meter.CreateObservableCounter(
            "lutra.node.log.dropped", () => node.LogQueue.Dropped.Lines, "{line}", "Lines that a slow or failing log sink has missed.");
    }

    public void Dispose() => meter.Dispose();
}
