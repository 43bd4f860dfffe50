namespace Lutra.Node.Replica.Leases;

/// <summary>A lease that the leader counts down.</summary>
internal sealed class ActiveLease(long ttlSeconds)
{
    public long TtlSeconds => ttlSeconds;

    public long DueMillis { get; set; }

    /// <summary>It is on its way to being revoked, as an <see cref="ExpiredLease"/>.</summary>
    public bool IsExpiring { get; set; }

    /// <summary>The log may contain a remaining time, which a renewal must reset.</summary>
    public bool IsCheckpointed { get; set; }

    /// <summary>That reset is not committed yet.</summary>
    public bool IsResetting { get; set; }

    /// <summary>Not renewed under this leader, and the previous one did not lead long enough to expire it.</summary>
    public bool MayBeAbandoned { get; set; }
}
