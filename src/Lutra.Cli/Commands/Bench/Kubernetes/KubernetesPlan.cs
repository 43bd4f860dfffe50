namespace Lutra.Cli.Commands.Bench.Kubernetes;

/// <summary>
/// The modelled cluster and its timers. Sizes that are not set follow from the number of nodes: they are proportional up to Kubernetes'
/// supported limit of 5,000 nodes, and linear from there to a cluster of 100,000.
/// </summary>
internal sealed record KubernetesPlan(int Nodes)
{
    public const int RoundSeconds = 300;
    public const int EventsPerPod = 5;

    private const double Supported = 5000, Largest = 100_000;

    public string Prefix { get; init; } = "bench/kubernetes/";

    /// <summary>Whether pods are replaced, which also creates events.</summary>
    public bool IsBusy { get; init; }

    public int Pods { get; init; } = (int)Math.Round(Scaled(Nodes, 150_000, 900_000));

    public int ApiServers { get; init; } = (int)Math.Round(3 + (3 * Math.Clamp((Nodes - Supported) / (Largest - Supported), 0, 1)));

    public int QuietKinds { get; init; } = 60;

    public double PodsReplacedPerSecond { get; init; } = Scaled(Nodes, 20, 500);

    public TimeSpan Heartbeat { get; init; } = TimeSpan.FromSeconds(10);

    public TimeSpan NodeStatus { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The time between compactions and between cache checks. The other timers of the API server are scaled with it.</summary>
    public TimeSpan Round { get; init; } = TimeSpan.FromSeconds(RoundSeconds);

    /// <summary>Zero: only fill.</summary>
    public TimeSpan Length { get; init; }

    /// <summary>Null: compacts, but refuses a store that holds other keys.</summary>
    public bool? Compacts { get; init; }

    public bool ChecksCaches { get; init; } = true;

    public bool Relists { get; init; } = true;

    public int PageSize { get; init; } = 10_000;

    /// <summary>A call that fails for so long ends the run.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The time between counts, and for how long events share a lease.</summary>
    public TimeSpan Minute => Round / 5;

    public TimeSpan EventLife => Round * 12;

    /// <summary>The time between the writes of a new pod.</summary>
    public TimeSpan PodStep => Round / RoundSeconds;

    public double EventsPerSecond => IsBusy ? EventsPerPod * PodsReplacedPerSecond : 0;

    private static double Scaled(int nodes, double atSupported, double atLargest) =>
        nodes <= Supported ? atSupported * nodes / Supported
        : nodes >= Largest ? atLargest * nodes / Largest
        : atSupported + ((atLargest - atSupported) * (nodes - Supported) / (Largest - Supported));
}
