namespace Lutra.Node;

/// <summary>The connection of a node to the store that its cluster follows. The hosting program provides it. Thread-safe.</summary>
internal interface IFollower
{
    /// <summary>The endpoints of the source, for messages.</summary>
    string Source { get; }

    /// <summary>The cluster id of the source, and a revision that includes every write that it had acknowledged before this call.</summary>
    /// <exception cref="LutraException">The source does not confirm one.</exception>
    Task<SourcePosition> ReadPositionAsync();

    /// <summary>Adds what is not in the replicated state.</summary>
    void AddTo(FollowReport report);
}

internal readonly record struct SourcePosition(ulong Cluster, long Revision);
