namespace Lutra.Simulation.Cluster;

/// <summary>What was done to the cluster and what happened then, in order, for the report of a failure.</summary>
/// <param name="Node">The label of the node; empty if several are concerned.</param>
internal sealed record TimelineEntry(TimeSpan At, string Node, string Text)
{
    public override string ToString() => Node.Length == 0 ? $"{At:mm\\:ss\\.ffffff}      {Text}" : $"{At:mm\\:ss\\.ffffff} {Node,4} {Text}";
}
