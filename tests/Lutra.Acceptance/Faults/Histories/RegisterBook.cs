using Lutra.Simulation.Checking;
using RegisterHistory = System.Collections.Generic.List<Lutra.Simulation.Checking.TimedOperation>;

namespace Lutra.Acceptance.Faults.Histories;

/// <summary>
/// The history of each of some keys. A key with enough operations is replaced by a new one, so that checking stays fast however long the
/// test runs.
/// </summary>
internal sealed class RegisterBook(int registers)
{
    private const int OperationsPerKey = 250;
    // Each may have been done at any later time, or never. Every additional one doubles the search.
    private const int UnknownPerKey = 8;
    private const long StepsMax = 5_000_000;

    private readonly Lock gate = new();
    private readonly List<RegisterHistory> histories = [.. Enumerable.Range(0, registers).Select(_ => new RegisterHistory())];

    public int Histories => histories.Count;

    /// <summary>A random one that is in use.</summary>
    public int Draw(Random random)
    {
        lock (gate)
            return histories.Count - 1 - random.Next(registers);
    }

    public static string KeyOf(int register) => $"register/{register}";

    public void Record(int register, TimedOperation operation)
    {
        lock (gate)
        {
            histories[register].Add(operation);
            var history = histories[register];
            if (history.Count == OperationsPerKey || (operation.IsUnknown && history.Count(each => each.IsUnknown) == UnknownPerKey))
                histories.Add([]);
        }
    }

    /// <summary>Every history must be linearizable (promise P1).</summary>
    public void Judge()
    {
        for (var register = 0; register < histories.Count; register++)
        {
            var history = histories[register];
            var verdict = new LinearizabilityChecker(StepsMax).Check(history);
            Assert.True(verdict.Kind != VerdictKind.Undecided, $"{KeyOf(register)}: nobody knows whether its {history.Count} operations are linearizable.");
            if (verdict.Kind == VerdictKind.NotLinearizable)
                Assert.Fail($"{KeyOf(register)} is not linearizable: {history[verdict.Unexplained!.Value]} fits nowhere in\n{string.Join('\n', history.OrderBy(each => each.Invoked))}");
        }
    }
}
