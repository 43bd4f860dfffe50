using Lutra.Abstractions.Text;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation.Identity;

/// <summary>
/// Compares this directory with what other members know about it. All they know was durable here before they learned it, so the
/// directory that the node has always run on passes, however late the evidence arrives. Loop only.
/// </summary>
internal sealed class SelfCheck(NodeIdentity identity, StoredEvidence? stored)
{
    // Also tells the two kinds of stored verdicts apart.
    private const string RolledBack = "was rolled back to an older copy";

    private MemberEvidence demanded = new() { Node = identity.Node };
    private ulong lastMissingStart;

    public StartHistory Starts { get; set; } = stored?.Starts ?? new StartHistory(identity.Boots, []);

    /// <summary>Why this directory is a copy, for the user; null if it is not known to be one, or has caught up.</summary>
    public string? Verdict { get; private set; } = stored?.Verdict;

    public bool IsClone => Verdict?.Contains(RolledBack, StringComparison.Ordinal) == false;

    /// <summary>Evidence of entries up to here does not count, because the operator has accepted their loss.</summary>
    public LogIndex Waived { get; private set; } = stored?.Waived ?? default;

    public static string OlderCopyMessage(string label, NodeId node, string evidence) =>
        $"The data directory of id {label} (node {node}) {RolledBack}: {evidence}.";

    public static string ReplaceAdvice(string label) => "If its current directory exists, start with it. Otherwise stop the node, "
        + $"run 'lutra member replace {label}' and start it with an empty directory.";

    /// <summary>Checks the start. Term and log are checked by <see cref="CheckLog"/>, because the log may not be open yet.</summary>
    /// <returns>False if the evidence says nothing about this node.</returns>
    public bool Receive(IEnumerable<MemberEvidence> evidence)
    {
        var own = evidence.FirstOrDefault(member => member.Node == identity.Node);
        demanded = demanded.Merge(own);
        if (Starts.Excludes(own.Start))
        {
            lastMissingStart = Math.Max(lastMissingStart, own.Start.Boots);
            Convict($"the cluster knows a start of this node (number {own.Start.Boots}) that did not happen in this directory");
        }

        return own != default;
    }

    public void CheckLog(Term term, LogIndex last)
    {
        if (Shortfall(demanded, term, last) is { } shortfall)
            Convict(shortfall);
    }

    /// <summary>Whether this evidence would make this directory a copy. Unlike the checks above, this changes nothing.</summary>
    public bool IsContradictedBy(IReadOnlyList<MemberEvidence> evidence, Term term, LogIndex last) =>
        LacksStartIn(evidence) || evidence.Any(known => known.Node == identity.Node && Shortfall(known, term, last) is not null);

    public bool LacksStartIn(IEnumerable<MemberEvidence> evidence) =>
        evidence.Any(known => known.Node == identity.Node && Starts.Excludes(known.Start));

    /// <summary>A peer has proved that another process runs as this node.</summary>
    public void FoundClone(string message) => Verdict = PrintableText.Of(message);

    /// <summary>The operator says that this clone is to be the member.</summary>
    public void TreatAsOlderCopy() => Verdict = OlderCopyMessage(identity.Label.Text, identity.Node, "it was refused as a clone");

    /// <summary>If starts are missing, begins a new history after them. Returns this start with its number in the history.</summary>
    public NodeStart SkipMissingStarts(NodeStart start)
    {
        if (lastMissingStart < Starts.CompleteFrom)
            return start;
        Starts = new StartHistory(Math.Max(lastMissingStart, start.Boots) + 1, []);
        return start with { Boots = Starts.Next };
    }

    /// <summary>The directory is the member's from now on, and only evidence that arrives later counts.</summary>
    public void Acquit(bool acceptsLoss)
    {
        if (acceptsLoss && demanded.Committed > Waived)
            Waived = demanded.Committed;
        (Verdict, demanded) = (null, new MemberEvidence { Node = identity.Node });
    }

    private string? Shortfall(MemberEvidence known, Term term, LogIndex last) =>
        last < known.Committed && Waived < known.Committed
            ? $"its log ends at entry {last}, but it had stored entries up to {known.Committed}"
            : term < known.Term ? $"its term is {term}, but it had stored term {known.Term}" : null;

    private void Convict(string evidence) => Verdict ??= OlderCopyMessage(identity.Label.Text, identity.Node, evidence);
}
