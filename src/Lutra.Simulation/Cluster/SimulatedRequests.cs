using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Node.Admission;
using Lutra.Node.Api.Calls;
using Lutra.Node.Api.Handlers;
using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Inputs;
using Lutra.Node.Replica.Loop;
using Lutra.Raft;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Recording;
using Lutra.Storage.Files;

namespace Lutra.Simulation.Cluster;

/// <summary>The response to a client's request.</summary>
internal sealed record Response(OperationResult? Result, LutraError? Error, string? Message)
{
    public bool IsDone => Result is not null;

    public bool IsUnknown => Error == LutraError.OutcomeUnknown;
}

/// <summary>
/// Sends requests of simulated clients to one node. Production code admits and checks them. Only the waiting differs, because the simulator
/// has one thread and uses callbacks. If the node dies first, there is no response.
/// </summary>
/// <param name="node">Its current process runs <paramref name="loop"/>.</param>
/// <param name="record">Records a request of a client, and returns a callback for its response; null: nothing is recorded.</param>
internal sealed class SimulatedRequests(
    SimulatedNode node, SimulatedScheduler scheduler, NodeLoop loop, NodeClock clock, ulong origin,
    Func<string, string, Action<Response>>? record)
{
    private readonly SimulatedProcess process = node.Process!;
    private readonly WriteAdmission writes = new(loop, clock, node.Options, origin);
    private readonly ReadAdmission reads = new(loop, node.Options);
    private readonly CorruptionGuard guard = new(loop.TryRepair, failure => throw failure);
    private readonly Random slices = scheduler.RandomFor($"slices of process {origin}");
    private readonly int timeoutMillis = node.Options.RequestTimeoutMillis;

    private long DeadlineMillis => clock.NowMillis + timeoutMillis;

    /// <param name="client">The client's name in reports.</param>
    /// <param name="caller">The user; null: the embedding program, which may do everything.</param>
    public void Write(
        Command command, string? idempotencyKey, Action<Response> respond, string client = "", Caller? caller = null)
    {
        respond = Recorded(client, record is null ? "" : OperationText.Of(command), respond);
        try
        {
            var admitted = writes.Admit(command, idempotencyKey, caller ?? Caller.Inside);

            // Held before the write, because the next entry may compact what it returns.
            var history = node.ReadsInSlices && command is WriteCommand write && OperationRunner.ReturnsKeys(write.Operation)
                ? loop.Replica?.Keyspace.Hold()
                : null;
            loop.Post(new PendingWrite(admitted, DeadlineMillis, writes, response => AddKeys(response, history, respond), node));
        }
        catch (LutraException refused)
        {
            respond(ResponseOf(refused));
        }
    }

    /// <inheritdoc cref="Write"/>
    public void Read(RangeOperation range, Action<Response> respond, string client = "", Caller? caller = null)
    {
        respond = Recorded(client, record is null ? "" : OperationText.Of(range), respond);
        try
        {
            Refusal.ThrowIf(OperationRules.Check(range));
            reads.Enter();
            var served = node.ReadBegins?.Invoke();
            loop.Post(new PendingRead(DeadlineMillis, reads, () => Serve(range, caller ?? Caller.Inside, served, respond), respond));
        }
        catch (LutraException refused)
        {
            respond(ResponseOf(refused));
        }
    }

    public void AskLease(LeaseQuestion question, Action<LeaseAnswer> respond)
    {
        var sentAt = scheduler.Now;
        loop.Post(new PendingLeaseQuestion(question, DeadlineMillis, answer =>
        {
            if (question.Renews && answer.Error is null)
                node.LeaseRenewed?.Invoke(question.Lease, sentAt);
            respond(answer);
        }));
    }

    public void ChangeMembers(MemberChange change, Action<MemberChangeOutcome> respond) =>
        loop.Post(new PendingMemberChange(respond) { Change = change, DeadlineMillis = DeadlineMillis });

    private Action<Response> Recorded(string client, string text, Action<Response> respond) => record is null ? respond : record(client, text) + respond;

    private void Serve(RangeOperation range, Caller caller, Action<LogIndex>? served, Action<Response> respond)
    {
        var keyspace = loop.Replica!.Keyspace;
        served?.Invoke(keyspace.Applied.Index);
        var history = node.ReadsInSlices ? keyspace.Hold() : null;
        OperationResult found;
        try
        {
            found = guard.Read(range, asked =>
            {
                var keys = ReadAdmission.Begin(keyspace, asked, caller).Open(asked);
                return history is null ? ResolveAtOnce(keys) : keys;
            });
        }
        catch (LutraException refused)
        {
            history?.Dispose();
            respond(ResponseOf(refused));
            return;
        }

        if (history is null)
            respond(Done(found));
        else
            InSlices(history).Read(found, whole => respond(Done(whole)), refused => respond(ResponseOf(refused)));
    }

    // Called right after the write was published, so even without a hold nothing has been compacted away.
    private void AddKeys(Response response, HistoryHold? history, Action<Response> respond)
    {
        if (response.Result is not (DeferredKeys or TransactionResult))
        {
            history?.Dispose();
            respond(response);
        }
        else if (history is null)
        {
            respond(Done(ResolveAtOnce(response.Result)));
        }
        else
        {
            InSlices(history).Read(
                response.Result, whole => respond(Done(whole)), lost => respond(new(null, LutraError.OutcomeUnknown, lost.Message)));
        }
    }

    private SlicedResult InSlices(HistoryHold history) => new(history, guard, process, slices);

    private OperationResult ResolveAtOnce(OperationResult result)
    {
        using var view = loop.Replica!.Keyspace.Pin();
        return view.Resolve(result);
    }

    private static Response Done(OperationResult result) => new(result, null, null);

    // Workloads take Corrupt for the alarm of that name.
    private static Response ResponseOf(LutraException refused) =>
        new(null, refused.InnerException is DamagedFileException ? LutraError.Unavailable : refused.Error, refused.Message);

    private sealed class PendingWrite : ClientWrite
    {
        private readonly WriteAdmission admission;
        private readonly Action<Response> respond;
        private readonly SimulatedNode node;

        public PendingWrite(
            AdmittedWrite write, long deadlineMillis, WriteAdmission admission, Action<Response> respond, SimulatedNode node)
        {
            (Number, Command, DeadlineMillis) = (write.Number, write.Command, deadlineMillis);
            (this.admission, this.respond, this.node) = (admission, respond, node);
        }

        public override void Applied(in AppliedEntry entry)
        {
            node.Acknowledged?.Invoke(entry.Proposal);
            End(new Response(entry.Result, entry.Refusal?.Error, entry.Refusal?.Message));
        }

        public override void Failed(LutraError error, string message)
        {
            if (error != LutraError.OutcomeUnknown)
                node.Refused?.Invoke(CommandCodec.ReadProposal(Command.Span));
            End(new Response(null, error, message));
        }

        private void End(Response response)
        {
            admission.Leave(Command.Length);
            respond(response);
        }
    }

    private sealed class PendingRead : ClientRead
    {
        private readonly ReadAdmission admission;
        private readonly Action serve;
        private readonly Action<Response> respond;

        public PendingRead(long deadlineMillis, ReadAdmission admission, Action serve, Action<Response> respond)
        {
            (this.admission, this.serve, this.respond) = (admission, serve, respond);
            DeadlineMillis = deadlineMillis;
        }

        public override void Ready()
        {
            admission.Leave();
            serve();
        }

        public override void Failed(LutraError error, string message)
        {
            admission.Leave();
            respond(new Response(null, error, message));
        }
    }

    private sealed class PendingLeaseQuestion : ClientLeaseRequest
    {
        private readonly Action<LeaseAnswer> respond;

        public PendingLeaseQuestion(LeaseQuestion question, long deadlineMillis, Action<LeaseAnswer> respond)
        {
            (Question, DeadlineMillis) = (question, deadlineMillis);
            this.respond = respond;
        }

        public override void Answered(LeaseAnswer answer) => respond(answer);
    }

    private sealed class PendingMemberChange(Action<MemberChangeOutcome> respond) : ClientMemberChange
    {
        public override void Answered(MemberChangeOutcome answer) => respond(answer);
    }
}
