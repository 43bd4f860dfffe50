using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>The usual client: it sends each request through any running node, and counts the outcome of each.</summary>
internal abstract class SequentialClient(WorkloadContext context, string name) : WorkloadClient(context, name)
{
    // A client that renews a lease tries another node soon.
    private static readonly TimeSpan leaseResponseTimeout = TimeSpan.FromSeconds(1);

    private readonly string name = name;

    /// <summary>
    /// Sends the next request through <paramref name="node"/>, which is up. Must end with <see cref="WorkloadClient.Continue"/> or <see
    /// cref="WorkloadClient.ContinueAfter"/>.
    /// </summary>
    protected abstract void SendNext(SimulatedNode node);

    protected sealed override void Act()
    {
        var node = AnyNode();
        if (node.Loop is null)
            Continue();
        else
            SendNext(node);
    }

    /// <param name="caller">The user; null: the embedding program, which may do everything.</param>
    protected void Write(
        SimulatedNode node, Command command, Action<Response> then, Caller? caller = null, string? idempotencyKey = null) =>
        node.Requests.Write(command, idempotencyKey, ExpectCounted(node, then), name, caller);

    protected void Read(SimulatedNode node, RangeOperation range, Action<Response> then, Caller? caller = null) =>
        node.Requests.Read(range, ExpectCounted(node, then), name, caller);

    protected void Request(SimulatedNode node, LeaseQuestion question, Action<LeaseAnswer> then)
    {
        var timedOut = new LeaseAnswer(LutraError.OutcomeUnknown, "timed out", 0, 0);
        node.Requests.AskLease(question, Expect(leaseResponseTimeout, timedOut, answer =>
        {
            Done += answer.Error is null or LutraError.LeaseNotFound ? 1 : 0;
            Unknown += answer.Error == LutraError.OutcomeUnknown ? 1 : 0;
            then(answer);
        }));
    }

    private Action<Response> ExpectCounted(SimulatedNode node, Action<Response> then) => ExpectResponse(TimeoutFor(node), response =>
    {
        Done += response.IsDone ? 1 : 0;
        Unknown += response.IsUnknown ? 1 : 0;
        then(response);
    });
}
