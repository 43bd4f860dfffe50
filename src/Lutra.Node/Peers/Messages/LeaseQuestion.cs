namespace Lutra.Node.Peers.Messages;

/// <summary>A request about a lease that only the leader can answer.</summary>
/// <param name="Renews">True to renew the lease, false to read its remaining time.</param>
internal readonly record struct LeaseQuestion(long Lease, bool Renews);

/// <summary>The leader's answer. The error is either unavailable (retry) or lease not found.</summary>
internal readonly record struct LeaseAnswer(LutraError? Error, string? Message, long TtlSeconds, long RemainingSeconds)
{
    public static LeaseAnswer Left(long ttlSeconds, long remainingSeconds) => new(null, null, ttlSeconds, remainingSeconds);

    public static LeaseAnswer NotFound(long lease) => new(LutraError.LeaseNotFound, $"Lease {lease} does not exist or has expired.", 0, 0);

    public static LeaseAnswer AskAgain(string why) => new(LutraError.Unavailable, why, 0, 0);
}
