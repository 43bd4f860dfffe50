using Lutra.Node.Replica.Apply;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Storage.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>Slows down or stalls a node's applier, or its stages on the thread pool, while consensus runs at full speed.</summary>
internal sealed class SlowStageFault(FaultContext context, string title, Predicate<IStage> slows)
    : RecurringFault(context, title, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(20))
{
    public const string ApplierTitle = "slow-applier";
    public const string PoolTitle = "slow-pool";

    private readonly string name = title;

    public static bool IsApplier(IStage stage) => stage is Applier;

    public static bool IsOnPool(IStage stage) => stage.Kind == StageKind.Prompt;

    public override void Strike()
    {
        if (Context.AnyRunning(Random) is not { } node)
            return;
        var length = Random.LogUniform(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(12));
        var delay = Random.Next(3) == 0 ? length : Random.LogUniform(TimeSpan.FromMilliseconds(5), TimeSpan.FromSeconds(1));
        Context.Note(node, $"{name}: each step waits {delay.TotalMilliseconds:F0} ms, for {length.TotalSeconds:F2} s");
        node.Process!.Slow(slows, delay, length);
    }
}
