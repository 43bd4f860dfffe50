using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// A kind of fault. To add one, write a class like those beside this file and add a line to <see cref="FaultCatalogue"/>. A fault draws its
/// strength from its own random stream, log-uniformly where that makes sense, and reports what it does to <see cref="FaultContext.Note"/>.
/// </summary>
internal abstract class Fault(FaultContext context, string name)
{
    protected FaultContext Context => context;

    protected Random Random { get; } = context.Scheduler.RandomFor($"fault {name}");

    /// <summary>The cluster is up. Faults may begin.</summary>
    public abstract void Start();

    /// <summary>Strikes once more now, as part of a storm.</summary>
    public virtual void Strike()
    {
    }

    /// <summary>Ends the fault and undoes whatever would not end by itself. The run starts nodes and restores links.</summary>
    public virtual void Heal()
    {
        foreach (var node in context.Cluster.Nodes)
            HealNode(node);
    }

    /// <summary>The part of <see cref="Heal"/> for one machine.</summary>
    protected virtual void HealNode(SimulatedNode node)
    {
    }
}
