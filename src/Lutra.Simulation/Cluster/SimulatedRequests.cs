using Lutra.Keyspace;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Node;
using Lutra.Node.Admission;
using Lutra.Node.Api;
using Lutra.Node.Inputs;
using Lutra.Node.Leases;
using Lutra.Node.Loop;
using Lutra.Node.Peers;
using Lutra.Simulation.Recording;
using Lutra.Storage.Files;

namespace Lutra.Simulation.Cluster;

/// <summary>The response to a client's request.</summary>
public sealed record Response(OperationResult? Result, LutraError? Error, string? Message)
{
    public bool IsDone => Result is not null;

    public bool IsUnknown => Error == LutraError.OutcomeUnknown;
}

/// <summary>
/// Sends requests of simulated clients to one node. Production code admits and checks them. Only the waiting differs, because the simulator
/// has one thread and uses callbacks. If the node dies first, there is no response.
/// </summary>
/// <param name="acknowledged">Called before a client gets the response to a write that was applied.</param>
/// <param name="record">Records a request of a client, and returns a callback for its response; null: nothing is recorded.</param>
internal sealed class SimulatedRequests(
    NodeLoop loop, NodeClock clock, LutraNodeOptions options, ulong origin, Action<ProposalId> acknowledged, Func<string, string, Action<Response>>? record = null)
{
    private readonly WriteAdmission writes = new(loop, clock, options, origin);
    private readonly ReadAdmission reads = new(loop, options);

    private long DeadlineMillis => clock.NowMillis + options.RequestTimeoutMillis;

    /// <param name="client">The client's name in reports.</param>
    /// <param name="caller">The user; null: the embedding program, which may do everything.</param>
    public void Write(
        Command command, string? idempotencyKey, Action<Response> respond, string client = "", Caller? caller = null)
    {
        respond = Recorded(client, record is null ? "" : OperationText.Of(command), respond);
        try
        {
            var admitted = writes.Admit(command, idempotencyKey, caller ?? Caller.Inside);
            loop.Post(new PendingWrite(admitted, DeadlineMillis, writes, response => respond(WithKeys(response)), acknowledged));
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
            loop.Post(new PendingRead(loop, range, caller ?? Caller.Inside, DeadlineMillis, reads, respond));
        }
        catch (LutraException refused)
        {
            respond(ResponseOf(refused));
        }
    }

    public void AskLease(LeaseQuestion question, Action<LeaseAnswer> respond) => loop.Post(new PendingLeaseQuestion(question, DeadlineMillis, respond));

    public void ChangeMembers(MemberChange change, Action<MemberChangeOutcome> respond) =>
        loop.Post(new PendingMemberChange(respond) { Change = change, DeadlineMillis = DeadlineMillis });

    private Action<Response> Recorded(string client, string text, Action<Response> respond) => record is null ? respond : record(client, text) + respond;

    // Called right after the write was published, so nothing has been compacted away.
    private Response WithKeys(Response response)
    {
        if (response.Result is not (DeferredKeys or TransactionResult))
            return response;
        using var view = loop.Replica!.Keyspace.Pin();
        return response with { Result = view.Resolve(response.Result) };
    }

    // Workloads take Corrupt for the alarm of that name.
    private static Response ResponseOf(LutraException refused) =>
        new(null, refused.InnerException is DamagedFileException ? LutraError.Unavailable : refused.Error, refused.Message);

    private sealed class PendingWrite : ClientWrite
    {
        private readonly WriteAdmission admission;
        private readonly Action<Response> respond;
        private readonly Action<ProposalId> acknowledged;

        public PendingWrite(AdmittedWrite write, long deadlineMillis, WriteAdmission admission, Action<Response> respond, Action<ProposalId> acknowledged)
        {
            (Number, Command, DeadlineMillis) = (write.Number, write.Command, deadlineMillis);
            (this.admission, this.respond, this.acknowledged) = (admission, respond, acknowledged);
        }

        public override void Applied(in AppliedEntry entry)
        {
            acknowledged(entry.Proposal);
            End(new Response(entry.Result, entry.Refusal?.Error, entry.Refusal?.Message));
        }

        public override void Failed(LutraError error, string message) => End(new Response(null, error, message));

        private void End(Response response)
        {
            admission.Leave(Command.Length);
            respond(response);
        }
    }

    private sealed class PendingRead : ClientRead
    {
        private readonly NodeLoop loop;
        private readonly RangeOperation range;
        private readonly Caller caller;
        private readonly ReadAdmission admission;
        private readonly Action<Response> respond;

        public PendingRead(NodeLoop loop, RangeOperation range, Caller caller, long deadlineMillis, ReadAdmission admission, Action<Response> respond)
        {
            (this.loop, this.range, this.caller, this.admission, this.respond) = (loop, range, caller, admission, respond);
            DeadlineMillis = deadlineMillis;
        }

        public override void Ready()
        {
            admission.Leave();
            Response response;
            try
            {
                var guard = new CorruptionGuard(loop.TryRepair, failure => throw failure);
                var found = guard.Read((loop.Replica!.Keyspace, range, caller), static read =>
                {
                    var keys = ReadAdmission.Begin(read.Keyspace, read.range, read.caller).Open(read.range);
                    using var view = read.Keyspace.Pin();
                    return view.Resolve(keys);
                });
                response = new Response(found, null, null);
            }
            catch (LutraException refused)
            {
                response = ResponseOf(refused);
            }

            respond(response);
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
