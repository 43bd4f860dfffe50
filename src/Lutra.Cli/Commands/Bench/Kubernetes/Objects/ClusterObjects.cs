namespace Lutra.Cli.Commands.Bench.Kubernetes.Objects;

/// <summary>The objects of the modelled cluster, as the store has acknowledged them.</summary>
internal sealed class ClusterObjects
{
    public const int QuietObjects = 10;

    private const string NodeName = "ip-10-IIIIIIII.eu-west-1.compute.internal";

    public ClusterObjects(KubernetesPlan plan)
    {
        Leases = Table("leases", $"kube-node-lease/{NodeName}", "lease", plan.Nodes, isWritten: true);
        Nodes = Table("minions", NodeName, "node", plan.Nodes, isWritten: true);
        Pods = Table("pods", "team-NNNNN/service-IIIIIIII-GGGGGG", "pod", plan.Pods, plan.IsBusy);
        Compaction = Table("compaction", "revision-I", "lease", 1, isWritten: true);
        Quiet = [.. Enumerable.Range(0, plan.QuietKinds).Select(kind => Table($"quiet-{kind:d2}", "object-II", "event", QuietObjects, isWritten: false))];
        Events = new ObjectKind(plan.Prefix, "events", "team-NNNNN/service-IIIIIIII.GGGGGGGGGGGGGGGG", "event", plan.Pods, plan.IsBusy);

        ObjectTable Table(string name, string keyPattern, string samples, int count, bool isWritten) =>
            new(new ObjectKind(plan.Prefix, name, keyPattern, samples, count, isWritten), keepsStates: true);
    }

    /// <summary>The nodes' heartbeats.</summary>
    public ObjectTable Leases { get; }

    public ObjectTable Nodes { get; }

    public ObjectTable Pods { get; }

    /// <summary>The key with which the API servers decide who compacts.</summary>
    public ObjectTable Compaction { get; }

    public IReadOnlyList<ObjectTable> Quiet { get; }

    /// <summary>Not cached or watched. An event has the index of its pod.</summary>
    public ObjectKind Events { get; }

    public IEnumerable<ObjectTable> Cached => [Leases, Nodes, Pods, Compaction, .. Quiet];
}
