using Lutra.Simulation.Cluster;
using Lutra.Simulation.Recording;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// What clients do to a cluster during a run, and what they must never see. The run calls <see cref="Start"/> while the cluster is healthy,
/// <see cref="Stop"/> once faults have ended, <see cref="ReadBack"/> with the remaining nodes, maybe twice, and <see cref="Verify"/> last.
/// Everything runs in events on the run's only thread, and draws its random numbers from the stream that it was given.
/// </summary>
internal abstract class Workload(string name)
{
    private readonly List<WorkloadClient> clients = [];

    /// <summary>One word, as `lutra sim` prints it.</summary>
    public string Name => name;

    /// <summary>A violation that was seen at once; null: none. The run checks this often and ends at the first one.</summary>
    public string? Violation { get; protected set; }

    /// <summary>No request is in flight: each has ended or timed out.</summary>
    public virtual bool IsIdle => clients.All(client => client.IsIdle);

    /// <summary>The number of answered requests.</summary>
    public virtual long Done => clients.Sum(client => client.Done);

    /// <summary>The number of requests with an unknown outcome.</summary>
    public virtual long Unknown => clients.Sum(client => client.Unknown);

    /// <summary>The number of histories that <see cref="Verify"/> has checked.</summary>
    public long Histories { get; protected set; }

    /// <summary>The number of histories that it could not decide in time.</summary>
    public long Undecided { get; protected set; }

    /// <summary>The first operation that fits nowhere in the wrong history that <see cref="Verify"/> found; null: none.</summary>
    public OperationId? Unexplained { get; protected set; }

    /// <summary>The longest order that the checker found for that history.</summary>
    public IReadOnlyList<OperationId> LongestOrder { get; protected set; } = [];

    public virtual void Start() => clients.ForEach(client => client.Start());

    /// <summary>
    /// Starts nothing new. Requests in flight may still end, and the workload may clean up. The run waits for <see cref="IsIdle"/>.
    /// </summary>
    public virtual void Stop() => clients.ForEach(client => client.Stop());

    /// <summary>
    /// Reads everything back through <paramref name="nodes"/>, which are all healthy. The run waits for <see cref="IsIdle"/>.
    /// </summary>
    public virtual void ReadBack(IReadOnlyList<SimulatedNode> nodes) => clients.ForEach(client => client.ReadBack(nodes));

    /// <summary>A violation that the whole history shows; null: none. May take long.</summary>
    public virtual string? Verify() => Violation;

    protected void Violated(string what) => Violation ??= what;

    /// <summary>Adds a client. Clients start, stop and read back in the order in which they were added.</summary>
    protected T AddClient<T>(T client)
        where T : WorkloadClient
    {
        clients.Add(client);
        return client;
    }

    /// <param name="create">Creates the client with this number, starting at 1.</param>
    protected T[] AddClients<T>(int count, Func<int, T> create)
        where T : WorkloadClient => [.. Enumerable.Range(1, count).Select(number => AddClient(create(number)))];
}
