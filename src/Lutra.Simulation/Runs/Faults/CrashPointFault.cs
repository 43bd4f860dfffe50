using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// Kills a process or cuts the power during one disk operation. Random kills rarely hit the few critical moments between two steps that
/// must look like one (pitfalls S02, S07, D07).
/// </summary>
internal sealed class CrashPointFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(20))
{
    public const string Title = "crash-point";

    private const int OperationsMax = 100;

    // Steps that are too rare to hit by number.
    private static readonly string[] rareSteps =
    [
        "create of tables/manifest.new", "write of tables/manifest.new", "sync of tables/manifest.new", "rename of tables/manifest", "sync of tables", "rename of tables/",
        "delete of tables/", "write of log/start", "sync of log/start", "sync of log/hard-state", "write of log/hard-state", "rename of log/", "sync of incoming/",
        "delete of incoming/",
    ];

    public override void Strike()
    {
        var node = Context.AnyNode(Random);
        var disk = node.Disk;
        if (Random.Next(2) == 0)
        {
            disk.Faults.CrashIn = Random.Next(1, OperationsMax);
            Context.Note(node, $"crashes in operation {disk.Faults.CrashIn} of its disk from now");
        }
        else
        {
            disk.Faults.CrashOn = Random.OneOf(rareSteps);
            Context.Note(node, $"crashes in the next {disk.Faults.CrashOn}");
        }
    }

    protected override void HealNode(SimulatedNode node) => (node.Disk.Faults.CrashIn, node.Disk.Faults.CrashOn) = (0, null);
}
