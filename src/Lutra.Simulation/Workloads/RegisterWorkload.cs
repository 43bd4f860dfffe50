using System.Globalization;
using System.Text;
using Lutra.Simulation.Checking;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Recording;
using RegisterHistory = System.Collections.Generic.List<Lutra.Simulation.Checking.TimedOperation>;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Puts, gets of one or all keys, deletes and compare-and-sets on a few shared keys, through all nodes. The history of each key must be
/// linearizable (promise P1).
/// </summary>
internal sealed class RegisterWorkload : Workload
{
    public const string Title = "registers";

    // The maximum number of operations on a key. Longer histories only make the check slow.
    private const int OperationsPerKeyMax = 1500;

    private readonly RegisterHistory[] histories;
    private readonly RegisterClient[] clients;

    public RegisterWorkload(WorkloadContext context)
        : base(Title)
    {
        histories = [.. Enumerable.Range(0, context.Random.Next(1, 9)).Select(_ => new RegisterHistory())];
        clients = AddClients(context.Clients, number => new RegisterClient(context, number, histories.Length, Record));
    }

    public override long Done => histories.Sum(history => history.Count(operation => !operation.IsUnknown));

    public override long Unknown => histories.Sum(history => history.Count(operation => operation.IsUnknown));

    /// <summary>The name of a client, for reports.</summary>
    public static string NameOf(int client) => $"registers, client {client}";

    /// <summary>The range of all registers.</summary>
    public static KeyRange Range { get; } = KeyRange.Prefix("register/"u8.ToArray());

    public static byte[] KeyOf(int register) => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"register/{register}"));

    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => clients[0].ReadBack(nodes);

    public override string? Verify()
    {
        for (var register = 0; register < histories.Length; register++)
        {
            RegisterHistory history = [.. histories[register]];
            foreach (var client in clients)
            {
                if (client.UnderWay is { } open && open.Register == register)
                    history.Add(open.Operation);
            }

            var verdict = new LinearizabilityChecker().Check(history);
            Histories++;
            if (verdict.Kind == VerdictKind.Undecided)
                Undecided++;
            if (verdict.Kind == VerdictKind.NotLinearizable)
            {
                var unexplained = history[verdict.Unexplained!.Value];
                Unexplained = PlaceOf(unexplained);
                LongestOrder = [.. verdict.LongestOrder.Select(at => PlaceOf(history[at]))];
                return $"P1: the history of register {register} is not linearizable: {Describe(unexplained.Operation)} of client "
                    + $"{unexplained.Client}, from {new TimeSpan(unexplained.Invoked)} to {new TimeSpan(unexplained.Returned)}, has no "
                    + "valid position.";
            }
        }

        return null;
    }

    private static string Describe(RegisterOperation operation) => operation.Call switch
    {
        RegisterCall.Get => $"a get that read {operation.Value ?? "nothing"}",
        RegisterCall.Put => $"the put of {operation.Value}",
        RegisterCall.Delete => $"a delete that {(operation.Succeeded ? "found something" : "found nothing")}",
        _ => $"the change from {operation.Expected ?? "nothing"} to {operation.Value}, which {(operation.Succeeded ? "succeeded" : "failed")}",
    };

    private static OperationId PlaceOf(TimedOperation operation) => new(NameOf(operation.Client), new TimeSpan(operation.Invoked));

    private bool Record(int register, TimedOperation? operation)
    {
        if (operation is not null)
            histories[register].Add(operation);
        return histories[register].Count < OperationsPerKeyMax;
    }
}
