using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Checking;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads;

/// <summary>Makes one request at a time, on any register through any running node. Each ends with a response or as unknown.</summary>
internal sealed class RegisterClient
{
    private static readonly TimeSpan responseTimeout = TimeSpan.FromSeconds(12);

    private readonly WorkloadContext context;
    private readonly int number;
    private readonly int registers;
    private readonly Func<int, TimedOperation<RegisterOperation>?, bool> record;
    private readonly Random random;
    private bool isStopped;
    private long turn;
    private int written;
    private string? lastSeen;

    /// <param name="record">Records an operation on a register. Returns false if that register has enough.</param>
    public RegisterClient(WorkloadContext context, int number, int registers, Func<int, TimedOperation<RegisterOperation>?, bool> record)
    {
        (this.context, this.number, this.registers, this.record) = (context, number, registers, record);
        random = context.Scheduler.RandomFor($"register client {number}");
    }

    public bool IsIdle { get; private set; } = true;

    /// <summary>The unanswered request; null: none. If the run ends now, its outcome is unknown.</summary>
    public (int Register, TimedOperation<RegisterOperation> Operation)? UnderWay { get; private set; }

    public void Start()
    {
        IsIdle = false;
        context.Scheduler.After(TimeSpan.FromMilliseconds(random.Next(200)), Next);
    }

    public void Stop() => isStopped = true;

    /// <summary>Reads every register through each of <paramref name="nodes"/> in turn.</summary>
    public void ReadBack(IReadOnlyList<SimulatedNode> nodes)
    {
        IsIdle = false;
        ReadFrom(nodes, 0);
    }

    private void ReadFrom(IReadOnlyList<SimulatedNode> nodes, int at)
    {
        if (at == nodes.Count * registers)
            IsIdle = true;
        else
            Request(nodes[at / registers], at % registers, new RegisterOperation(RegisterCall.Get), () => ReadFrom(nodes, at + 1));
    }

    private void Next()
    {
        var register = random.Next(registers);
        if (isStopped || !record(register, null))
        {
            IsIdle = true;
            return;
        }

        var node = context.Cluster.Nodes[random.Next(context.Cluster.Nodes.Count)];
        var operation = Draw();
        void GoOn() => context.Budget.After(TimeSpan.FromMilliseconds(random.Next(40)), Next);
        if (node.Loop is null)
            GoOn();
        else if (random.Next(10) == 0)
            ReadAllRegisters(node, GoOn);
        else
            Request(node, register, operation, GoOn);
    }

    private RegisterOperation Draw() => random.Next(8) switch
    {
        0 or 1 => new(RegisterCall.Put, NewValue()),
        2 => new(RegisterCall.Delete),
        3 or 4 => new(RegisterCall.CompareAndSet, NewValue(), random.Next(4) == 0 ? null : lastSeen),
        _ => new(RegisterCall.Get),
    };

    private string NewValue() => string.Create(CultureInfo.InvariantCulture, $"{number}.{++written}");

    private void Request(SimulatedNode node, int register, RegisterOperation operation, Action then)
    {
        var mine = ++turn;
        var invoked = context.Scheduler.Now.Ticks;
        void Ended(Response? response)
        {
            if (turn != mine)
                return;
            turn++;
            UnderWay = null;
            Note(register, invoked, operation, response);
            then();
        }

        UnderWay = (register, new(number, invoked, TimedOperation<RegisterOperation>.Never, operation));
        // A node that was removed meanwhile does not answer.
        context.Scheduler.After(node.Loop is null ? TimeSpan.Zero : responseTimeout, () => Ended(null));
        var key = KeyRange.Single(RegisterWorkload.KeyOf(register));
        if (operation.Call == RegisterCall.Get)
            node.Requests.Read(new RangeOperation(key), Ended, RegisterWorkload.NameOf(number));
        else
            node.Requests.Write(new WriteCommand(ToOperation(operation, key)), idempotencyKey: null, Ended, RegisterWorkload.NameOf(number));
    }

    // One response shows all registers at one moment.
    private void ReadAllRegisters(SimulatedNode node, Action then)
    {
        var mine = ++turn;
        var invoked = context.Scheduler.Now.Ticks;
        void Ended(Response? response)
        {
            if (turn != mine)
                return;
            turn++;
            if (response?.Result is RangeResult found)
                NoteAll(invoked, found);
            then();
        }

        context.Scheduler.After(responseTimeout, () => Ended(null));
        node.Requests.Read(new RangeOperation(RegisterWorkload.Range), Ended, RegisterWorkload.NameOf(number));
    }

    private void NoteAll(long invoked, RangeResult found)
    {
        var values = found.KeyValues.ToDictionary(pair => Encoding.UTF8.GetString(pair.Key.Span), pair => Encoding.UTF8.GetString(pair.Value.Span));
        for (var register = 0; register < registers; register++)
        {
            var value = values.GetValueOrDefault(Encoding.UTF8.GetString(RegisterWorkload.KeyOf(register)));
            record(register, new TimedOperation<RegisterOperation>(number, invoked, context.Scheduler.Now.Ticks, new RegisterOperation(RegisterCall.Get, value)));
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

    private void Note(int register, long invoked, RegisterOperation asked, Response? response)
    {
        var isUnknown = response is null or { IsUnknown: true };

        // Failed reads and writes that were certainly not done are left out.
        if (isUnknown ? asked.Call == RegisterCall.Get : !response!.IsDone)
            return;
        var answered = response?.Result switch
        {
            RangeResult found => asked with { Value = lastSeen = found.KeyValues.IsEmpty ? null : Encoding.UTF8.GetString(found.KeyValues[0].Value.Span) },
            DeleteResult deleted => asked with { Succeeded = deleted.Deleted > 0 },
            TransactionResult transaction => asked with { Succeeded = transaction.Succeeded },
            _ => asked,
        };
        var returned = isUnknown ? TimedOperation<RegisterOperation>.Never : context.Scheduler.Now.Ticks;
        record(register, new TimedOperation<RegisterOperation>(number, invoked, returned, answered));
    }
}
