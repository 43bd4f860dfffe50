using Lutra.Client;
using Lutra.Simulation.Checking;
using Copy = Lutra.Replicated<
    Lutra.Acceptance.Faults.Histories.MachineCaller.Registers,
    Lutra.Acceptance.Faults.Histories.MachineCaller.Change,
    Lutra.Simulation.Checking.RegisterOperation>;

namespace Lutra.Acceptance.Faults.Histories;

/// <summary>
/// Changes and reads registers inside a replicated state machine, through a copy of its own. Now and then it drops that copy and loads a
/// new one through another node, as a restarted application does.
/// </summary>
internal sealed class MachineCaller(IReadOnlyList<LutraClient> nodes, int number, int seed, RegisterBook book)
    : Caller(nodes, number, seed), IAsyncDisposable
{
    private const int CallsPerCopy = 30;

    private Copy? copy;
    private int commands;
    private int acknowledged;
    private int unknown;
    private string? lastSeen;

    /// <summary>A new copy has this caller's acknowledged commands, and none twice.</summary>
    public async Task CheckAsync(LutraClient node)
    {
        await using var fresh = await OpenAsync(node, TimeSpan.FromMinutes(2));
        var (applied, repeated) = await fresh.ReadAsync(state => (state.Applied.GetValueOrDefault(Number), state.Repeated));
        Assert.InRange(applied.Count, acknowledged, acknowledged + unknown);
        Assert.Equal(0, repeated);
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref copy, null) is { } open)
            await open.DisposeAsync();
    }

    protected override async Task ActAsync(LutraClient node)
    {
        if (Random.Next(CallsPerCopy) == 0)
            await DisposeAsync();
        if ((copy ??= await AskAsync(() => OpenAsync(node, TimeSpan.FromSeconds(5)))) is not { } machine)
            return;

        var (register, invoked) = (book.Draw(Random), Now);
        if (Random.Next(2) == 0)
        {
            if (await AskAsync(() => machine.ReadAsync(state => Tuple.Create(state.Values.GetValueOrDefault(register)))) is { } read)
                Record(Now, new RegisterOperation(RegisterCall.Get, lastSeen = read.Item1));
            return;
        }

        var call = Random.Next(2) == 0 ? RegisterCall.Put : RegisterCall.CompareAndSet;
        var asked = new RegisterOperation(call, $"{Number}.{++commands}", call == RegisterCall.Put ? null : lastSeen);
        var change = new Change(Number, commands, register, asked);
        if (await AskAsync(async () => Tuple.Create(await machine.SubmitAsync(change)), RecordUnknown) is { } answer)
        {
            acknowledged++;
            Record(Now, answer.Item1);
        }

        void RecordUnknown()
        {
            unknown++;
            Record(TimedOperation.Never, asked);
        }

        void Record(long returned, RegisterOperation operation) =>
            book.Record(register, new TimedOperation(Number, invoked, returned, operation));
    }

    private static ValueTask<Copy> OpenAsync(LutraClient node, TimeSpan timeout) =>
        node.ReplicateAsync<Registers, Change, RegisterOperation>("machine/", new() { Timeout = timeout, SnapshotAfterBytes = 2048 });

    internal sealed record Change(int Caller, int Number, int Register, RegisterOperation Operation);

    internal sealed class Registers : IStateMachine<Change, RegisterOperation>
    {
        public Dictionary<int, string?> Values { get; set; } = [];

        /// <summary>For each caller, how many of its commands were applied, and the number of the last.</summary>
        public Dictionary<int, (int Count, int Last)> Applied { get; set; } = [];

        public int Repeated { get; set; }

        public RegisterOperation Apply(Change command, CommandContext context)
        {
            var (count, last) = Applied.GetValueOrDefault(command.Caller);
            Repeated += last == command.Number ? 1 : 0;
            Applied[command.Caller] = (count + 1, command.Number);
            var asked = command.Operation;
            var succeeds = asked.Call == RegisterCall.Put || Values.GetValueOrDefault(command.Register) == asked.Expected;
            if (succeeds)
                Values[command.Register] = asked.Value;
            return asked with { Succeeded = succeeds };
        }
    }
}
