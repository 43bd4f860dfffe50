using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>Work for the caller of <see cref="ClusterFormation"/>, in any order.</summary>
/// <param name="Persist">
/// A record to store; <see cref="ClusterFormation.Persisted"/> must follow. There is no second one before that. Null: none.
/// </param>
/// <param name="Sends">Messages to send. They may be lost; important ones are repeated.</param>
internal sealed record FormationOutput(FormationRecord? Persist, IReadOnlyList<FormationSend> Sends)
{
    public bool IsEmpty => Persist is null && Sends.Count == 0;
}

internal sealed record FormationSend(NodeId To, FormationMessage Message);

/// <summary>The result of creating or joining a cluster.</summary>
internal closed record FormationOutcome;

/// <summary>The node belongs to this cluster, also on disk. Only now may it vote.</summary>
/// <param name="Initial">The configuration before the first log entry, the same on all members.</param>
internal sealed record ClusterFound(ClusterId Cluster, Configuration Initial) : FormationOutcome;

/// <summary>The node cannot join the cluster that it found, and stops with this message.</summary>
internal sealed record CannotJoin(string Message) : FormationOutcome;
