using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>Limits one or all links of a node to 1 KB/s to 1 MB/s, with long delays, for a while.</summary>
internal sealed class SlowLinkFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20))
{
    public const string Title = "slow-link";

    public override void Strike()
    {
        var (one, other) = (Context.AnyNode(Random), Context.AnyNode(Random));
        if (one == other)
            return;
        var length = Random.LogUniform(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));
        var delay = Random.LogUniform(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(1));
        var bytesPerMillisecond = (long)Random.LogUniform(1, 1000);
        var isOfAll = Random.Next(3) == 0;
        Context.Note(one, $"slow {(isOfAll ? "to and from all" : $"towards {other.Label}")} for {length.TotalSeconds:F2} s: {delay.TotalMilliseconds:F0} ms, {bytesPerMillisecond} KB/s");
        if (isOfAll)
            Context.Cluster.SlowLinks(one, length, delay, bytesPerMillisecond);
        else
            Context.Network.Slow(one.Host, other.Host, length, delay, bytesPerMillisecond);
    }

    public override void Heal() => Context.Network.ClearSlowness();
}
