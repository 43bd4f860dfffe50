using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// One of a node's next reads fails or returns a wrong byte, although the disk is intact. The node may stop and restart. It must not trust
/// the wrong byte, or take it for the end of its log (pitfalls D03, D05).
/// </summary>
internal sealed class ReadErrorFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20))
{
    public const string Title = "read-error";

    public override void Strike()
    {
        var node = Context.AnyNode(Random);
        var (count, isWrong) = (Random.Next(1, 40), Random.Next(2) == 0);
        Context.Note(node, $"read {count} from now {(isWrong ? "returns a corrupt byte" : "fails")}");
        if (isWrong)
        {
            Context.Supervisor.ExpectMisread(node);
            node.Disk.Faults.MisreadIn = count;
        }
        else
        {
            Context.Supervisor.ExpectDiskError(node);
            node.Disk.Faults.FailReadIn = count;
        }
    }

    protected override void HealNode(SimulatedNode node) => (node.Disk.Faults.FailReadIn, node.Disk.Faults.MisreadIn) = (0, 0);
}
