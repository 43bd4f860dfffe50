using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Checking;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>Makes one request at a time, on any register through any running node. Each ends with a response or as unknown.</summary>
/// <param name="record">Records an operation on a register. Returns false if that register has enough.</param>
internal sealed class RegisterClient(
    WorkloadContext context, int number, int registers, Func<int, TimedOperation?, bool> record)
    : WorkloadClient(context, $"register client {number}")
{
    private int written;
    private string? lastSeen;

    /// <summary>The unanswered request; null: none. If the run ends now, its outcome is unknown.</summary>
    public (int Register, TimedOperation Operation)? UnderWay { get; private set; }

    /// <summary>Reads every register through each of <paramref name="nodes"/> in turn.</summary>
    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => ThroughEach(nodes, (node, then) => ReadFrom(node, 0, then));

    private void ReadFrom(SimulatedNode node, int register, Action then)
    {
        if (register == registers)
            then();
        else
            Request(node, register, new RegisterOperation(RegisterCall.Get), () => ReadFrom(node, register + 1, then));
    }

    protected override void Act()
    {
        var register = Random.Next(registers);
        if (!record(register, null))
        {
            IsIdle = true;
            return;
        }

        var node = AnyNode();
        var operation = Draw();
        if (node.Loop is null)
            Continue();
        else if (Random.Next(10) == 0)
            ReadAllRegisters(node, Continue);
        else
            Request(node, register, operation, Continue);
    }

    private RegisterOperation Draw() => Random.Next(8) switch
    {
        0 or 1 => new(RegisterCall.Put, NewValue()),
        2 => new(RegisterCall.Delete),
        3 or 4 => new(RegisterCall.CompareAndSet, NewValue(), Random.Next(4) == 0 ? null : lastSeen),
        _ => new(RegisterCall.Get),
    };

    private string NewValue() => string.Create(CultureInfo.InvariantCulture, $"{number}.{++written}");

    private void Request(SimulatedNode node, int register, RegisterOperation operation, Action then)
    {
        var invoked = Now.Ticks;
        UnderWay = (register, new(number, invoked, TimedOperation.Never, operation));
        var ended = ExpectResponse(TimeoutFor(node), response =>
        {
            UnderWay = null;
            Note(register, invoked, operation, response);
            then();
        });
        var key = KeyRange.Single(RegisterWorkload.KeyOf(register));
        var client = RegisterWorkload.NameOf(number);
        if (operation.Call == RegisterCall.Get)
            node.Requests.Read(new RangeOperation(key), ended, client);
        else
            node.Requests.Write(new WriteCommand(ToOperation(operation, key)), idempotencyKey: null, ended, client);
    }

    // One response shows all registers at one moment.
    private void ReadAllRegisters(SimulatedNode node, Action then)
    {
        var invoked = Now.Ticks;
        var ended = ExpectResponse(ResponseTimeout, response =>
        {
            if (response.Result is RangeResult found)
                NoteAll(invoked, found);
            then();
        });
        node.Requests.Read(new RangeOperation(RegisterWorkload.Range), ended, RegisterWorkload.NameOf(number));
    }

    private void NoteAll(long invoked, RangeResult found)
    {
        var values = found.KeyValues.ToDictionary(pair => Encoding.UTF8.GetString(pair.Key.Span), pair => Encoding.UTF8.GetString(pair.Value.Span));
        for (var register = 0; register < registers; register++)
        {
            var value = values.GetValueOrDefault(Encoding.UTF8.GetString(RegisterWorkload.KeyOf(register)));
            record(register, new TimedOperation(number, invoked, Now.Ticks, new RegisterOperation(RegisterCall.Get, value)));
        }
    }

    private static Operation ToOperation(RegisterOperation operation, KeyRange key)
    {
        if (operation.Call == RegisterCall.Delete)
            return new DeleteOperation(key);
        var put = new PutOperation(key.From, Encoding.UTF8.GetBytes(operation.Value!));
        if (operation.Call == RegisterCall.Put)
            return put;
        var compare = operation.Expected is { } expected
            ? new Compare(key, CompareTarget.Value, CompareResult.Equal, Value: Encoding.UTF8.GetBytes(expected))
            : new Compare(key, CompareTarget.CreateRevision, CompareResult.Equal, 0);
        return new TransactionOperation([compare], [put], []);
    }

    private void Note(int register, long invoked, RegisterOperation asked, Response response)
    {
        // Failed reads and writes that were certainly not done are left out.
        if (response.IsUnknown ? asked.Call == RegisterCall.Get : !response.IsDone)
            return;
        var answered = response.Result switch
        {
            RangeResult found => asked with { Value = lastSeen = found.KeyValues.IsEmpty ? null : Encoding.UTF8.GetString(found.KeyValues[0].Value.Span) },
            DeleteResult deleted => asked with { Succeeded = deleted.Deleted > 0 },
            TransactionResult transaction => asked with { Succeeded = transaction.Succeeded },
            _ => asked,
        };
        var returned = response.IsUnknown ? TimedOperation.Never : Now.Ticks;
        record(register, new TimedOperation(number, invoked, returned, answered));
    }
}
