using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>Blocks single directions of links for a while, then delivers everything at once.</summary>
internal sealed class ClogFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5))
{
    public const string Title = "clog";

    public override void Strike()
    {
        var (from, to) = (Context.AnyNode(Random), Context.AnyNode(Random));
        if (from == to)
            return;
        var length = Random.LogUniform(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(5));
        Context.Note(from, $"clogged towards {to.Label} for {length.TotalSeconds:F2} s");
        Context.Network.Clog(from.Host, to.Host, length);
    }
}
