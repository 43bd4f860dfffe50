namespace Lutra.Raft;

/// <summary>The parameters of a consensus core. Times are in ticks, whose length the driver chooses.</summary>
public sealed record RaftOptions
{
    /// <summary>
    /// The minimum number of ticks without a leader before an election; each wait is random, from this to twice as long. Lower values
    /// recover sooner, and too low ones cause elections under load.
    /// </summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>The number of ticks between a leader's heartbeats.</summary>
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>
    /// The maximum size of the entries in one append. A larger entry is sent alone. On a slow link an append delays heartbeats, and starts
    /// over if the connection breaks.
    /// </summary>
    public int AppendBytesMax { get; init; } = 128 * 1024;

    /// <summary>The maximum number of appends in flight to one follower.</summary>
    public int InflightAppendsMax { get; init; } = 256;

    /// <summary>The maximum number of bytes in flight to one follower.</summary>
    public int InflightBytesMax { get; init; } = 8 * 1024 * 1024;

    /// <summary>The maximum size of a leader's uncommitted entries. Beyond it, proposals are refused.</summary>
    public int UncommittedBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>The maximum payload of an entry, in bytes. Larger proposals are refused before they are appended.</summary>
    public int EntryBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>The maximum number of reads that wait for a confirmation round or for the first commit of a term.</summary>
    public int PendingReadsMax { get; init; } = 65_536;

    /// <summary>The maximum size of the applied entries that a leader keeps in memory for followers that are behind.</summary>
    public int WindowBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// Whether <see cref="Output.EntriesToApply"/> includes entries that a quorum has committed but that are not durable on this node, up
    /// to <see cref="WindowBytes"/>. The driver must then not persist a state beyond <see cref="RaftNode.Durable"/>, and a restart may lose
    /// applied entries until the leader has sent them again. Set it on all nodes.
    /// </summary>
    public bool AppliesBeforeDurable { get; init; }

    /// <exception cref="ArgumentException">An option is out of range, or two contradict each other.</exception>
    public void Validate()
    {
        Require(HeartbeatTicks >= 1, $"HeartbeatTicks ({HeartbeatTicks}) must be at least 1.");
        Require(ElectionTicks > HeartbeatTicks, $"ElectionTicks ({ElectionTicks}) must exceed HeartbeatTicks ({HeartbeatTicks}).");
        Require(ElectionTicks <= int.MaxValue / 2, $"ElectionTicks ({ElectionTicks}) must be at most {int.MaxValue / 2}.");
        Require(AppendBytesMax >= 1, $"AppendBytesMax ({AppendBytesMax}) must be at least 1.");
        Require(InflightAppendsMax >= 1, $"InflightAppendsMax ({InflightAppendsMax}) must be at least 1.");
        Require(InflightBytesMax >= 1, $"InflightBytesMax ({InflightBytesMax}) must be at least 1.");
        Require(UncommittedBytesMax >= 1, $"UncommittedBytesMax ({UncommittedBytesMax}) must be at least 1.");
        Require(EntryBytesMax >= 1, $"EntryBytesMax ({EntryBytesMax}) must be at least 1.");
        Require(PendingReadsMax >= 1, $"PendingReadsMax ({PendingReadsMax}) must be at least 1.");
        Require(WindowBytes >= 0, $"WindowBytes ({WindowBytes}) must not be negative.");
    }

    private static void Require(bool condition, string message)
    {
        if (!condition)
            throw new ArgumentException(message);
    }
}
