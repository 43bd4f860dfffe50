using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// A node stores another value than the others with valid checksums, as after a bad bit in its memory. The members must find it when
/// they compare their data, and the node must get that of another member (pitfall S08).
/// </summary>
internal sealed class WrongValueFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20))
{
    public const string Title = "wrong-value";

    /// <summary>Only keys with this prefix are changed. No client reads them, because a wrong answer cannot be taken back.</summary>
    public static ReadOnlySpan<byte> Prefix => "!wrong-value/"u8;

    private int struck;

    public override void Strike()
    {
        var node = Context.AnyNode(Random);
        if (node.Loop?.Replica is null || !Context.Supervisor.MayDamageTable(node))
            return;
        byte[] key = [.. Prefix, .. Encoding.UTF8.GetBytes($"{++struck}")];
        node.Requests.Write(new WriteCommand(new PutOperation(key, "right"u8.ToArray())), null, response =>
        {
            if (!response.IsDone || Context.IsOver || !StoredValue.CanBePut(node) || !Context.Supervisor.MayDamageTable(node))
                return;
            Context.Note(node, $"stores another value for {Encoding.UTF8.GetString(key)}, and must heal");
            Context.Supervisor.ValueChanged(StoredValue.Change(node.Loop!.Replica!, key));
        });
    }
}
