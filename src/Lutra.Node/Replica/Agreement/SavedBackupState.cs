using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Replica.Agreement;

/// <summary>What a node knows of the cluster's backup, and how events change that.</summary>
/// <param name="Place">The fingerprint of the path of the node's directory.</param>
internal sealed record SavedBackupState(ulong Place, BackupState? State, AcknowledgedDamage Acknowledged)
{
    /// <summary>This node has begun a log in a timeline. A later branch has no restorable point yet.</summary>
    public SavedBackupState Began(ulong place, int branch) => this with
    {
        Place = place,
        State = State?.Branch < branch ? new BackupState(State.Version + 1, State.Target, branch, OldestIndex: 0, OldestMillis: 0) : State,
    };

    /// <summary>This node has found a timeline restorable from a point on. An earlier branch does not count.</summary>
    public SavedBackupState Restorable(BackupTarget target, int branch, long oldestIndex, long oldestMillis)
    {
        var found = new BackupState(State?.Version ?? 0, target, branch, oldestIndex, oldestMillis);
        return found == State || branch < State?.Branch ? this : this with { State = found with { Version = found.Version + 1 } };
    }

    /// <summary>Another member has sent what it knows.</summary>
    public SavedBackupState Received(BackupState? state, AcknowledgedDamage acknowledged) => this with
    {
        State = state?.Replaces(State) == true ? state : State,
        Acknowledged = acknowledged.Replaces(Acknowledged) ? acknowledged : Acknowledged,
    };
}
