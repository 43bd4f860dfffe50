using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>Clocks run at different speeds, and wall clocks jump by seconds or by years (pitfall E18).</summary>
internal sealed class ClockFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(10))
{
    public const string Title = "clock";

    /// <summary>The factor by which a clock may be too fast or too slow.</summary>
    public const double RateMax = 2;

    private static readonly TimeSpan backMax = TimeSpan.FromDays(365);

    // Idempotency keys are kept for 24 hours of the log's time, which follows the wall clocks forward. A leader whose clock is further
    // ahead drops them by design, and then a repeated request is a second write.
    private static readonly TimeSpan forwardMax = TimeSpan.FromHours(12);

    public override void Strike()
    {
        var node = Context.AnyNode(Random);
        if (node.Process is not { IsAlive: true } process)
            return;
        if (Random.Next(2) == 0)
        {
            var rate = Random.LogUniform(1 / RateMax, RateMax);
            Context.Note(node, $"clock runs {rate:F2} times as fast");
            process.Drift(rate);
        }
        else
        {
            var jump = Random.Next(2) == 0 ? TimeSpan.FromSeconds(Random.LogUniform(1, forwardMax.TotalSeconds)) : -TimeSpan.FromSeconds(Random.LogUniform(1, backMax.TotalSeconds));
            Context.Note(node, $"wall clock jumps to {jump.TotalSeconds:F0} s off");
            process.WallClockOffset = jump;
        }
    }

    protected override void HealNode(SimulatedNode node)
    {
        if (node.Process is not { IsAlive: true } process)
            return;
        process.Drift(1);
        process.WallClockOffset = TimeSpan.Zero;
    }
}
