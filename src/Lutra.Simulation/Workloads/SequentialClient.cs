using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// A client with one request at a time, through any running node. A node that dies does not tell its clients, so each request has a
/// timeout, after which its outcome is unknown.
/// </summary>
internal abstract class SequentialClient(WorkloadContext context, string name)
{
    private static readonly TimeSpan responseTimeout = TimeSpan.FromSeconds(12);

    // A client that renews a lease tries another node soon.
    private static readonly TimeSpan leaseResponseTimeout = TimeSpan.FromSeconds(1);

    private long turn;

    public bool IsIdle { get; private set; } = true;

    public long Done { get; private set; }

    public long Unknown { get; private set; }

    protected WorkloadContext Context => context;

    protected Random Random { get; } = context.Scheduler.RandomFor(name);

    protected TimeSpan Now => context.Scheduler.Now;

    protected bool IsStopped { get; private set; }

    public void Start()
    {
        IsIdle = false;
        context.Scheduler.After(TimeSpan.FromMilliseconds(Random.Next(200)), Next);
    }

    public void Stop() => IsStopped = true;

    /// <summary>
    /// Sends the next request through <paramref name="node"/>, which is up. Must end with <see cref="Continue"/> or <see
    /// cref="ContinueAfter"/>.
    /// </summary>
    protected abstract void SendNext(SimulatedNode node);

    /// <summary>Stops the client from within.</summary>
    protected virtual bool IsFinished => false;

    /// <summary>False while a stopped client still has to clean up.</summary>
    protected virtual bool CanStop => true;

    /// <summary>How long the client waits for a response.</summary>
    protected virtual TimeSpan ResponseTimeout => responseTimeout;

    /// <summary>Sends the next request soon, as far as the budget of the run allows.</summary>
    protected void Continue() => context.Budget.After(TimeSpan.FromMilliseconds(Random.Next(40)), Next);

    protected void ContinueAfter(TimeSpan pause) => context.Scheduler.After(pause, Next);

    /// <param name="caller">The user; null: the embedding program, which may do everything.</param>
    protected void Write(
        SimulatedNode node, Command command, Action<Response> then, Caller? caller = null, string? idempotencyKey = null)
    {
        var answer = ExpectResponse(then, TimeoutFor(node));
        node.Requests.Write(command, idempotencyKey, answer, name, caller);
    }

    protected void Read(SimulatedNode node, RangeOperation range, Action<Response> then, Caller? caller = null)
    {
        var answer = ExpectResponse(then, TimeoutFor(node));
        node.Requests.Read(range, answer, name, caller);
    }

    protected void Request(SimulatedNode node, LeaseQuestion question, Action<LeaseAnswer> then)
    {
        var answer = ExpectResponse(response => then(LeaseAnswer.AskAgain(response.Message ?? "")), leaseResponseTimeout);
        var mine = turn;
        node.Requests.AskLease(question, found =>
        {
            if (turn != mine)
                return;
            if (found.Error is { } error and not LutraError.LeaseNotFound)
            {
                answer(new Response(null, error, found.Message));
                return;
            }

            turn++;
            Done++;
            then(found);
        });
    }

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

    private void Next()
    {
        if ((IsStopped && CanStop) || IsFinished)
        {
            IsIdle = true;
            return;
        }

        var node = context.Cluster.Nodes[Random.Next(context.Cluster.Nodes.Count)];
        if (node.Loop is null)
            Continue();
        else
            SendNext(node);
    }

    // A node that was removed meanwhile does not answer.
    private TimeSpan TimeoutFor(SimulatedNode node) => node.Loop is null ? TimeSpan.Zero : ResponseTimeout;

    // A response counts once, and only while the client waits for it.
    private Action<Response> ExpectResponse(Action<Response> then, TimeSpan atMost)
    {
        var mine = ++turn;
        void Answer(Response response)
        {
            if (turn != mine)
                return;
            turn++;
            Done += response.IsDone ? 1 : 0;
            Unknown += response.IsUnknown ? 1 : 0;
            then(response);
        }

        context.Scheduler.After(atMost, () => Answer(new Response(null, LutraError.OutcomeUnknown, "timed out")));
        return Answer;
    }
}
