using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// Blocks the links of some machines one after another and unblocks them in another order. FoundationDB found it the best way to find bugs.
/// </summary>
internal sealed class SwizzleFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(20))
{
    public const string Title = "swizzle";

    public override void Strike()
    {
        var length = Random.LogUniform(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(6));
        Context.Note(null, $"swizzle for {length.TotalSeconds:F2} s");
        Context.Network.Swizzle(length);
    }
}
