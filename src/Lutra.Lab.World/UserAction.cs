namespace Lutra.Lab.World;

/// <summary>Everything that a user can do to the cluster. Nodes are numbered from 1.</summary>
public closed record UserAction;

/// <summary>Cuts the power of the machine. Messages to and from it are lost, its disk stays.</summary>
public sealed record Kill(int Node) : UserAction;

public sealed record Start(int Node) : UserAction;

/// <summary>Sets the state of the link between two nodes. Cutting it loses the messages in transit.</summary>
public sealed record SetLine(int One, int Other, LineState State) : UserAction;

/// <summary>Cuts every link between the nodes of one side and all others.</summary>
public sealed record Split(IReadOnlyList<int> Side) : UserAction;

/// <summary>Restores all links.</summary>
public sealed record Heal : UserAction;

/// <summary>A client sends a write to this node, or to the current leader with <see cref="ToLeader"/>.</summary>
public sealed record Put(int Node, string Text) : UserAction
{
    public const int ToLeader = 0;

    public const int TextLengthMax = 16;
}

/// <summary>Ends the node's wait for a leader.</summary>
public sealed record TimeOut(int Node) : UserAction;

/// <summary>Asks the leader to make these nodes the voters. The others still receive the log.</summary>
public sealed record ChangeVoters(IReadOnlyList<int> Voters) : UserAction;

/// <summary>Asks the leader to make this node its successor.</summary>
public sealed record HandOver(int Node) : UserAction;

public enum LineState
{
    Normal,
    Slow,
    Cut,
}
