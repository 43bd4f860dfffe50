using Lutra.Keyspace.Commands;
using Lutra.Raft;

namespace Lutra.Node.Replica.Leases;

/// <summary>
/// The leases that committed entries will grant or revoke once the applier reaches them. For every other lease the applied state is current,
/// so its renewal need not wait for the applier. Loop only.
/// </summary>
internal sealed class UnappliedLeases
{
    private readonly Dictionary<long, LogIndex> lastChange = [];
    private readonly Queue<(long Lease, LogIndex Index)> changes = new();
    private LogIndex lastLeaseEntry;
    private LogIndex lastOfEarlierTerms;
    private LogIndex applied;

    /// <summary>The last entry that was passed to <see cref="Add"/>.</summary>
    public LogPosition Committed { get; private set; }

    public bool IsEmpty => lastChange.Count == 0;

    public bool Contains(long lease) => lastChange.ContainsKey(lease);

    /// <summary>Whether everything that leaders before <paramref name="term"/> did to leases is applied.</summary>
    public bool HasAppliedTermsBefore(Term term) => Committed.Term == term && applied >= lastOfEarlierTerms;

    /// <summary>Called for every committed entry, in log order. Returns its command if that concerns leases.</summary>
    public Command? Add(in Entry entry)
    {
        if (entry.Term != Committed.Term)
            lastOfEarlierTerms = lastLeaseEntry;
        Committed = entry.Position;
        if (entry.Kind != EntryKind.Command || !CommandCodec.IsLeaseCommand(entry.Payload.Span))
            return null;
        lastLeaseEntry = entry.Index;
        var command = CommandCodec.Decode(entry.Payload).Command;
        if (((command as GrantLeaseCommand)?.Lease ?? (command as RevokeLeaseCommand)?.Lease) is { } lease)
        {
            lastChange[lease] = entry.Index;
            changes.Enqueue((lease, entry.Index));
        }

        return command;
    }

    public void Applied(LogIndex upTo)
    {
        if (upTo > applied)
            applied = upTo;
        while (changes.TryPeek(out var change) && change.Index <= applied)
        {
            changes.Dequeue();
            if (lastChange[change.Lease] == change.Index)
                lastChange.Remove(change.Lease);
        }
    }
}
