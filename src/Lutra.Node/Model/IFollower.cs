using Lutra.Node.Model.Reports;

namespace Lutra.Node.Model;

/// <summary>The connection of a node to the store that its cluster follows. The hosting program provides it. Thread-safe.</summary>
internal interface IFollower
{
    /// <summary>The endpoints of the source, for messages.</summary>
    string Source { get; }

    /// <summary>Whether the source is sent a user or a certificate, so that it probably has authentication.</summary>
    bool HasCredentials { get; }

    /// <summary>Whether the source is an etcd before 3.6, which lets any client change users and roles while it has an alarm.</summary>
    bool AlarmsDropAuth { get; }

    /// <summary>The source's position and alarms. They include everything that it had acknowledged before this call.</summary>
    /// <exception cref="LutraException">The source does not confirm one.</exception>
    Task<SourcePosition> ReadPositionAsync();

    /// <summary>Adds what is not in the replicated state.</summary>
    void AddTo(FollowReport report);
}

internal readonly record struct SourcePosition(ulong Cluster, long Revision)
{
    /// <summary>The member ids of the alarms CORRUPT, if they were asked for.</summary>
    public IReadOnlyList<ulong> Alarms { get; init; } = [];
}
