using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Network;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>A bad network, all the time: delays with a long tail, retransmissions, and connections that break during a send.</summary>
internal sealed class RoughNetworkFault(FaultContext context) : Fault(context, Title)
{
    public const string Title = "rough-network";

    public override void Start()
    {
        var mean = Random.LogUniform(TimeSpan.FromMilliseconds(0.1), TimeSpan.FromMilliseconds(100));
        Context.Network.Faults = new NetworkFaults(
            mean * 0.2, mean * 1.8, Reset: Random.Next(2) * Random.LogUniform(0.0001, 0.01), Stall: Random.Next(2) * Random.LogUniform(0.001, 0.1),
            StallMax: TimeSpan.FromMilliseconds(Random.LogUniform(20, 500)), SplitReads: Random.Next(3) == 0,
            BytesPerMillisecond: Random.Next(4) == 0 ? (long)Random.LogUniform(50, 5000) : 0)
        {
            LongDelayChance = Random.Next(2) * 0.01,
        };
        Context.Note(null, $"rough network: delay {mean.TotalMilliseconds:F1} ms");
    }
}
