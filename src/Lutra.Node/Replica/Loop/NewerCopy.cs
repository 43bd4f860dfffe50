using Lutra.Node.Model.Options;
using Lutra.Raft;

namespace Lutra.Node.Replica.Loop;

/// <summary>
/// Notices that a majority already serves from directories that are older than this one. The node cannot follow them, and its evidence
/// would make each of them wait at its next restart. Nothing is stored, so the next start judges again. Loop only.
/// </summary>
internal sealed class NewerCopy(LutraNodeOptions options)
{
    // Members are dialled twice a second.
    private const long DisputeKeptMillis = 2000;

    private readonly Dictionary<NodeId, long> disputedUntilMillis = [];

    public bool IsDetected { get; private set; }

    /// <summary>The operator accepts the loss, and an empty node can take this member's place.</summary>
    public bool StartsOver => options is { AcceptOlderCopy: true, AutoMembership: true };

    public string Message => $"A majority serves from older copies of its directories, and lacks writes that node {options.Label} has. "
        + (StartsOver ? "That node gives them up."
            : $"To lose them, {Remedy}. To keep them, use 'lutra recover', or restart all members with their newest directories.");

    private string Remedy => options.AutoMembership
        ? $"start that node once with {options.Names[OptionTable.AcceptOlderCopy]}"
        : $"stop that node, run 'lutra member replace {options.Label}' and start it with an empty directory";

    /// <summary>A member that has a leader has refused this node's evidence.</summary>
    public void Disputed(NodeId member, RaftNode raft, long nowMillis)
    {
        var voters = raft.Configuration.Voters;
        if (raft.Leader is not null || !voters.Contains(member))
            return;
        disputedUntilMillis[member] = nowMillis + DisputeKeptMillis;
        IsDetected |= voters.Count(voter => disputedUntilMillis.GetValueOrDefault(voter) > nowMillis) > voters.Count / 2;
    }

    /// <summary>A leader has contradicted a committed entry, so consensus cannot go on here.</summary>
    public void Contradicted(InvariantBrokenException broken)
    {
        if (!StartsOver)
            throw new InvariantBrokenException($"{broken.Message} To replace it, {Remedy}.");
        IsDetected = true;
    }
}
