using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// A client with one request at a time. A node that dies does not tell its clients, so each request has a timeout, after which its outcome
/// is unknown. <see cref="Workload"/> describes the public members.
/// </summary>
/// <param name="name">Names its random stream.</param>
internal abstract class WorkloadClient(WorkloadContext context, string name)
{
    private long turn;

    public bool IsIdle { get; protected set; } = true;

    public long Done { get; protected set; }

    public long Unknown { get; protected set; }

    protected WorkloadContext Context => context;

    protected Random Random { get; } = context.Scheduler.RandomFor(name);

    protected TimeSpan Now => context.Scheduler.Now;

    protected bool IsStopped { get; private set; }

    /// <summary>Stops the client from within.</summary>
    protected virtual bool IsFinished => false;

    /// <summary>False while a stopped client still has to clean up.</summary>
    protected virtual bool CanStop => true;

    /// <summary>How long the client waits for a response.</summary>
    protected virtual TimeSpan ResponseTimeout => TimeSpan.FromSeconds(12);

    /// <summary>The bound of the pause in <see cref="Continue"/>.</summary>
    protected virtual int PauseMillisMax => 40;

    public void Start()
    {
        IsIdle = false;
        ContinueAfter(TimeSpan.FromMilliseconds(Random.Next(200)));
    }

    public void Stop() => IsStopped = true;

    public virtual void ReadBack(IReadOnlyList<SimulatedNode> nodes)
    {
    }

    /// <summary>Does the next thing. Must end with <see cref="Continue"/> or <see cref="ContinueAfter"/>, or become idle.</summary>
    protected abstract void Act();

    /// <summary>Sends the next request soon, as far as the budget of the run allows.</summary>
    protected void Continue() => context.Budget.After(TimeSpan.FromMilliseconds(Random.Next(PauseMillisMax)), Next);

    protected void ContinueAfter(TimeSpan pause) => context.Scheduler.After(pause, Next);

    protected SimulatedNode AnyNode() => context.Cluster.Nodes[Random.Next(context.Cluster.Nodes.Count)];

    /// <summary>
    /// Calls <paramref name="read"/> for each of <paramref name="nodes"/> in turn. Each call must invoke its callback at the end.
    /// </summary>
    protected void ThroughEach(IReadOnlyList<SimulatedNode> nodes, Action<SimulatedNode, Action> read)
    {
        IsIdle = false;
        void From(int at)
        {
            if (at == nodes.Count)
                IsIdle = true;
            else
                read(nodes[at], () => From(at + 1));
        }

        From(0);
    }

    // A node that was removed meanwhile does not answer.
    protected TimeSpan TimeoutFor(SimulatedNode node) => node.Loop is null ? TimeSpan.Zero : ResponseTimeout;

    /// <summary>Starts the timeout of a request, and returns the callback for its response.</summary>
    protected Action<Response> ExpectResponse(TimeSpan atMost, Action<Response> then) =>
        Expect(atMost, new Response(null, LutraError.OutcomeUnknown, "timed out"), then);

    // A response counts once, and only while the client waits for it.
    protected Action<T> Expect<T>(TimeSpan atMost, T timedOut, Action<T> then)
    {
        var mine = ++turn;
        void Answer(T response)
        {
            if (turn != mine)
                return;
            turn++;
            then(response);
        }

        context.Scheduler.After(atMost, () => Answer(timedOut));
        return Answer;
    }

    private void Next()
    {
        if ((IsStopped && CanStop) || IsFinished)
            IsIdle = true;
        else
            Act();
    }
}
