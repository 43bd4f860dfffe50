namespace Lutra.Simulation.Workloads;

/// <summary>Who held one lock, until when at least, and what was written meanwhile.</summary>
internal sealed class LockHistory(int which)
{
    private readonly SortedSet<long> tokens = [];
    private readonly List<(long Token, long Revision)> writes = [];
    private long newest;
    private string holder = "nobody";
    private TimeSpan knownAt;
    private TimeSpan until;

    /// <summary>Describes the violation; null if there is none.</summary>
    /// <param name="asked">When the client first asked for the lock.</param>
    public string? Taken(long token, TimeSpan asked, TimeSpan now, string by)
    {
        tokens.Add(token);
        if (token <= newest)
        {
            // A response that was delayed, unless the request was made later.
            return asked > knownAt ? $"I12: {by} asked for lock {which} at {asked} and has token {token}; {holder} had token {newest} at {knownAt}" : null;
        }

        var wrong = now < until ? $"I12: {by} has lock {which} under token {token} at {now}; the lease of {holder}, token {newest}, lives until {until}" : null;
        (newest, holder, knownAt, until) = (token, by, now, TimeSpan.Zero);
        return wrong;
    }

    /// <summary>The lease of <paramref name="token"/> must not expire before <paramref name="at"/>.</summary>
    public void LivesUntil(long token, TimeSpan at)
    {
        if (token == newest && at > until)
            until = at;
    }

    /// <summary>Checks the remaining time that a leader reports for the lease of <paramref name="token"/>. Null: it is right.</summary>
    public string? Left(long token, long leftSeconds, long ttlSeconds, TimeSpan now) =>
        leftSeconds > ttlSeconds || (token == newest && now + TimeSpan.FromSeconds(leftSeconds + 1) < until)
            ? $"I12: the lease of {holder}, token {token}, reports {leftSeconds} of {ttlSeconds} s left at {now}, but is valid until {until}" : null;

    public void GivenUp(long token)
    {
        if (token == newest)
            until = TimeSpan.Zero;
    }

    /// <summary>Describes the violation; null if there is none.</summary>
    public string? FoundGone(long token, TimeSpan now) =>
        token == newest && now < until ? $"I12: {holder} has lost lock {which}, token {token}, at {now}; its lease lives until {until}" : null;

    public void Written(long token, long revision) => writes.Add((token, revision));

    /// <summary>Tokens are revisions. No other client may have received one between a token and a write under it.</summary>
    public string? Verify()
    {
        foreach (var (token, revision) in writes)
        {
            if (tokens.GetViewBetween(token + 1, revision) is { Count: > 0 } later)
                return $"I12: under token {token} of lock {which} something was written at revision {revision}, after token {later.Min} was given";
        }

        return null;
    }
}
