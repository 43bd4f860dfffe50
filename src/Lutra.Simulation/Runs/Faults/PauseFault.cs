using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// Pauses a process, which later continues as if nothing had happened (pitfall R02). Its disk and connections do not pause.
/// </summary>
internal sealed class PauseFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(20))
{
    public const string Title = "pause";

    public override void Strike()
    {
        if (Context.AnyRunning(Random) is not { } node)
            return;
        Context.PauseFor(node, Random.LogUniform(TimeSpan.FromMilliseconds(50), Context.Area.LongestOutage(TimeSpan.FromSeconds(10))));
    }

    public override void Heal() => Context.ResumeAll();
}
