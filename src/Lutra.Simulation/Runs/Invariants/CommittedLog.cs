using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Raft;
using Lutra.Storage.Checksums;

namespace Lutra.Simulation.Runs.Invariants;

/// <summary>
/// Every committed entry, recorded when the first node commits it. It only grows, and the logs and states of all nodes are compared with
/// it.
/// </summary>
internal sealed class CommittedLog
{
    private readonly List<CommittedEntry> entries = [];
    private readonly List<(LogIndex Index, Configuration Configuration)> configurations = [];
    // Only for lookups.
    private readonly Dictionary<ProposalId, LogIndex> proposals = [];

    public LogIndex Last => new((ulong)entries.Count);

    public void Add(in Entry entry, Term committedIn)
    {
        entries.Add(new CommittedEntry(entry.Term, entry.Kind, Crc32C.Compute(entry.Payload.Span), committedIn));
        if (entry.Kind == EntryKind.Configuration)
            configurations.Add((entry.Index, Configuration.Decode(entry.Payload.Span)));
        else if (entry.Kind == EntryKind.Command)
            proposals[CommandCodec.ReadProposal(entry.Payload.Span)] = entry.Index;
    }

    public bool Holds(ProposalId proposal) => proposals.ContainsKey(proposal);

    public bool Holds(LogPosition position) => position == LogPosition.Zero || TermAt(position.Index) == position.Term;

    /// <summary>Null if the entry is not committed.</summary>
    public Term? TermAt(LogIndex index) => index > LogIndex.Zero && index <= Last ? entries[(int)index.Value - 1].Term : null;

    public bool IsSame(in Entry entry)
    {
        var mine = entries[(int)entry.Index.Value - 1];
        return mine.Term == entry.Term && mine.Kind == entry.Kind && mine.PayloadChecksum == Crc32C.Compute(entry.Payload.Span);
    }

    /// <summary>
    /// The last entry that was committed before <paramref name="term"/>. A leader of this term must have everything up to there.
    /// </summary>
    public LogPosition LastCommittedBefore(Term term)
    {
        for (var index = Last; index > LogIndex.Zero; index = index.Previous)
        {
            var entry = entries[(int)index.Value - 1];
            if (entry.CommittedIn < term)
                return new LogPosition(index, entry.Term);
        }

        return LogPosition.Zero;
    }

    /// <summary>The committed configuration in force at <paramref name="index"/>; null for the initial one.</summary>
    public Configuration? ConfigurationAt(LogIndex index) => configurations.FindLast(each => each.Index <= index).Configuration;

    private readonly record struct CommittedEntry(Term Term, EntryKind Kind, uint PayloadChecksum, Term CommittedIn);
}
