namespace Lutra.Node.Model.Reports;

internal enum RefusalKind
{
    /// <summary>A member was started on an older copy of its directory, and has not been connected since.</summary>
    OlderCopy,

    /// <summary>A second process ran as a member that is running.</summary>
    Clone,

    /// <summary>A process at an address that this node dials runs on a copy of this node's directory, and keeps running.</summary>
    OwnCopy,

    /// <summary>The node belongs to another cluster.</summary>
    ForeignCluster,

    /// <summary>A node without a cluster answers at the address of a member, which has lost its directory.</summary>
    EmptyNode,

    /// <summary>The same with a node that was restored from a snapshot.</summary>
    RestoredNode,

    /// <summary>This node is empty, and a member of an existing cluster looks for an earlier node at its address.</summary>
    CalledByCluster,

    Other,
}

/// <summary>Another node that this one has recently refused, or was refused by.</summary>
/// <param name="Label">The other node's id; for an empty or restored node that of the member whose address it has.</param>
/// <param name="PeerAddress">The address that the other node advertises.</param>
/// <param name="Age">The time since the last refusal.</param>
internal sealed record RefusalReport(RefusalKind Kind, string Label, string PeerAddress, string Message, TimeSpan Age);
