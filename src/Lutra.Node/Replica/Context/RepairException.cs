using Lutra.Storage.Files;

namespace Lutra.Node.Replica.Context;

/// <summary>This node's tables must be replaced before it can go on. Its host opens the same folder again and hands this to the new node.</summary>
/// <param name="damage">What is damaged.</param>
/// <param name="received">The state that replaces the tables; null: it is still to be fetched.</param>
/// <param name="readsAgain">The tables are opened once more before they are replaced: the files may be whole, and one read of them wrong.</param>
internal sealed class RepairException(string damage, ReceivedState? received = null, bool readsAgain = false) : LutraException(
    LutraError.Stopped,
    readsAgain ? $"{damage}. Reopening this node's tables."
    : received is null ? $"{damage}. This node's tables are unusable; fetching a new copy from another member."
    : $"Opening the data received from another member, up to entry {received.Position.Index}.")
{
    public bool ReadsAgain => readsAgain;

    public string Damage => damage;

    public ReceivedState? Received => received;

    /// <summary>The files are whole, and what they hold is wrong; null: they are damaged.</summary>
    public DifferentData? Different { get; init; }

    /// <summary>Why the tables were read again before.</summary>
    private RepairException? Earlier { get; init; }

    /// <summary>The tables are replaced only if the same damage is found again.</summary>
    /// <param name="earlier">Why the node was started again the last time, or null.</param>
    public static RepairException Of(DamagedFileException damage, RepairException? earlier)
    {
        for (var each = earlier; each is not null; each = each.Earlier)
        {
            if (each.Damage == damage.Message)
                return new RepairException(damage.Message);
        }

        return new RepairException(damage.Message, readsAgain: true) { Earlier = earlier };
    }
}
