using Lutra;

namespace OwnState;

internal sealed record Transfer(string From, string To, long Amount);

internal sealed class Ledger : IStateMachine<Transfer, long>
{
    public Dictionary<string, long> Balances { get; set; } = [];

    public long Apply(Transfer command, CommandContext context)
    {
        Balances[command.To] = Balances.GetValueOrDefault(command.To) + command.Amount;
        return Balances[command.From] = Balances.GetValueOrDefault(command.From) - command.Amount;
    }
}
