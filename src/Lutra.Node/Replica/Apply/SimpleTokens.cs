using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Node.Replica.Apply;

/// <summary>
/// The tokens that were granted through the log. A token expires if it is neither used at this node nor renewed through the log for its
/// time to live. One that has been renewed is a session, and is also kept in a file. Thread-safe.
/// </summary>
/// <remarks>
/// An entry may be applied late, so it is dated by the leader's clock. If that clock is behind, a new token looks expired, and
/// <see cref="UserInDoubt"/> lets the log decide.
/// </remarks>
/// <param name="startWallMillis">The Unix time at which <paramref name="nowMillis"/> was 0.</param>
/// <param name="origin">Identifies the proposals of this process.</param>
internal sealed class SimpleTokens(Func<long> nowMillis, long ttlMillis, long startWallMillis, ulong origin, SessionFile? file = null)
{
    /// <summary>When this many exist, the least recently used ones are dropped.</summary>
    public const int TokensMax = 100_000;

    public const int TokenLengthMax = 128;

    private const int RenewalsPerTtl = 5;

    private readonly Lock gate = new();

    // Requests do not wait for the file.
    private readonly Lock applying = new();

    // The flag is part of the key, so that a hash from the log is not accepted as a token.
    private readonly Dictionary<(string Token, bool IsHashed), Held> held = (file?.Load() ?? []).DistinctBy(one => one.HashedToken)
        .ToDictionary(one => (one.HashedToken, true), one => Held.Of(one, startWallMillis, ttlMillis));

    private bool haveSessionsChanged;

    public int Count
    {
        get
        {
            lock (gate)
                return held.Count;
        }
    }

    /// <summary>The user of a token, or null if it is unknown or expired. Renews its time to live.</summary>
    public string? Use(string token)
    {
        var now = nowMillis();
        lock (gate)
        {
            if (!held.TryGetValue((token, false), out var found))
            {
                // Only the first use at this node pays for the hash.
                if (token.Length > TokenLengthMax || !held.Remove((TokenText.Hashed(token), true), out found))
                    return null;
                held.Add((token, false), found);
            }

            // An expired token stays, because the log may still have a renewal.
            if (found.EndsAtMillis <= now)
                return null;
            (found.EndsAtMillis, found.ShownAtMillis) = (now + ttlMillis, now);
            return found.User;
        }
    }

    /// <summary>
    /// The user of a token that <see cref="Use"/> has just refused, if only the leader's clock says that it has expired. A renewal settles
    /// that, because it compares this clock with itself.
    /// </summary>
    public string? UserInDoubt(string token)
    {
        var now = nowMillis();
        lock (gate)
        {
            if (!held.TryGetValue((token, false), out var found) || found.InDoubtUntilMillis <= now)
                return null;
            found.ShownAtMillis = now;
            return found.User;
        }
    }

    /// <summary>Whether a token that has just been used is no session yet, or was last renewed a while ago.</summary>
    public bool IsDueForRenewal(string token)
    {
        lock (gate)
        {
            return held.TryGetValue((token, false), out var found) && found.Login > 0
                && (found.RenewedUntilMillis is not { } until || until - nowMillis() <= ttlMillis - (ttlMillis / RenewalsPerTtl));
        }
    }

    /// <summary>Ends a token at this node only.</summary>
    public void Forget(string token)
    {
        lock (gate)
            held.Remove((token, false));
    }

    /// <summary>
    /// Applies changes from the log, in order. Sessions are saved before it returns, and so before the tables let a restart skip the entry
    /// that ended one.
    /// </summary>
    public void Applied(IReadOnlyList<AuthEvent> events)
    {
        lock (applying)
        {
            if (ApplyAll(events) is { } sessions)
                file?.Save(sessions);
        }
    }

    /// <returns>The sessions, if they have changed.</returns>
    private List<SessionFile.Session>? ApplyAll(IReadOnlyList<AuthEvent> events)
    {
        lock (gate)
        {
            haveSessionsChanged = false;
            foreach (var happened in events)
                Apply(happened);
            var now = nowMillis();
            return !haveSessionsChanged ? null :
            [
                .. from one in held
                   where one.Value.RenewedUntilMillis > now
                   let hashed = one.Key.IsHashed ? one.Key.Token : TokenText.Hashed(one.Key.Token)
                   select new SessionFile.Session(hashed, one.Value.User, startWallMillis + one.Value.RenewedUntilMillis!.Value),
            ];
        }
    }

    private void Apply(AuthEvent happened)
    {
        switch (happened)
        {
            case TokenIssued granted:
                MakeRoom();
                var start = granted.Login.Proposal.Origin == origin ? nowMillis() : DateOf(granted.Login);
                held.TryAdd((granted.Token, granted.IsHashed), new Held(granted.User, granted.Token, start + ttlMillis)
                {
                    LogTimeMillis = granted.Login.TimeMillis,
                    InDoubtUntilMillis = nowMillis() + ttlMillis,
                });
                break;
            case SessionChanged { Notice.Ends: true } ended:
                Revoke(one => one.IsOf(ended));
                break;
            case SessionChanged renewed:
                foreach (var one in held.Values.Where(one => one.IsOf(renewed)))
                    Renew(one, renewed.Envelope);
                break;
            case UserTokensRevoked ended:
                Revoke(one => one.User == ended.User);
                break;
            case AllTokensRevoked:
                Revoke(static _ => true);
                break;
        }
    }

    private void Renew(Held one, CommandEnvelope entry)
    {
        // Without a majority, a session that is in use here goes on although the log has no renewals.
        var now = nowMillis();
        if (entry.TimeMillis - ttlMillis >= one.LogTimeMillis && one.EndsAtMillis <= now)
        {
            one.InDoubtUntilMillis = long.MinValue;
            return;
        }

        (one.LogTimeMillis, one.InDoubtUntilMillis) = (entry.TimeMillis, now + ttlMillis);
        var end = ttlMillis + Math.Max(DateOf(entry), entry.Proposal.Origin == origin ? one.ShownAtMillis : long.MinValue);
        if (end > (one.RenewedUntilMillis ?? long.MinValue))
            (one.RenewedUntilMillis, one.EndsAtMillis, haveSessionsChanged) = (end, Math.Max(end, one.EndsAtMillis), true);
    }

    private long DateOf(CommandEnvelope entry) => Math.Min(entry.TimeMillis - startWallMillis, nowMillis());

    // Removes a tenth at once, so that a full table is not searched for every new token.
    private void MakeRoom()
    {
        if (held.Count < TokensMax)
            return;
        var oldest = held.Values.OrderBy(one => one.EndsAtMillis).Take(TokensMax / 10).ToHashSet();
        Revoke(oldest.Contains);
    }

    private void Revoke(Predicate<Held> condition)
    {
        foreach (var (token, one) in held.Where(one => condition(one.Value)).ToArray())
        {
            held.Remove(token);
            haveSessionsChanged |= one.RenewedUntilMillis is not null;
        }
    }

    private sealed class Held(string user, string token, long endsAtMillis)
    {
        public string User => user;

        /// <summary>The index of the entry that granted it; 0 if it was granted without the log.</summary>
        public ulong Login { get; } = TokenText.IndexOf(token) ?? 0;

        public long EndsAtMillis { get; set; } = endsAtMillis;

        /// <summary>When a client last showed it to this node, unless it had expired beyond doubt.</summary>
        public long ShownAtMillis { get; set; } = long.MinValue;

        /// <summary>The leader's Unix time of the login or the last renewal.</summary>
        public long LogTimeMillis { get; set; }

        /// <summary>When it would end if that entry was applied at once.</summary>
        public long InDoubtUntilMillis { get; set; } = long.MinValue;

        /// <summary>Null unless it is a session.</summary>
        public long? RenewedUntilMillis { get; set; }

        public static Held Of(SessionFile.Session saved, long startWallMillis, long ttlMillis) =>
            new(saved.User, saved.HashedToken, saved.EndsAtWallMillis - startWallMillis)
            {
                RenewedUntilMillis = saved.EndsAtWallMillis - startWallMillis,
                LogTimeMillis = saved.EndsAtWallMillis - ttlMillis,
            };

        public bool IsOf(SessionChanged change) => Login == change.Notice.Login && user == change.User;
    }
}
