using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;

namespace Lutra.Node.Replica.Apply;

/// <summary>
/// The tokens that were granted through the log, in memory only. A token expires if it is not used at this node for its time to live.
/// Thread-safe.
/// </summary>
/// <param name="startWallMillis">The Unix time at which <paramref name="nowMillis"/> was 0.</param>
/// <param name="origin">Identifies the proposals of this process.</param>
internal sealed class SimpleTokens(Func<long> nowMillis, long ttlMillis, long startWallMillis, ulong origin)
{
    /// <summary>When this many exist, the least recently used ones are dropped.</summary>
    public const int TokensMax = 100_000;

    public const int TokenLengthMax = 128;

    private readonly Lock gate = new();

    // The flag is part of the key, so that a hash from the log is not accepted as a token.
    private readonly Dictionary<(string Token, bool IsHashed), Held> held = [];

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

            if (found.EndsAtMillis <= now)
            {
                held.Remove((token, false));
                return null;
            }

            found.EndsAtMillis = now + ttlMillis;
            return found.User;
        }
    }

    /// <summary>Applies changes from the log, in order.</summary>
    public void Applied(IReadOnlyList<AuthEvent> events)
    {
        lock (gate)
        {
            foreach (var happened in events)
            {
                switch (happened)
                {
                    case TokenIssued granted:
                        MakeRoom();
                        held[(granted.Token, granted.IsHashed)] = new Held(granted.User, IssuedAtMillis(granted) + ttlMillis);
                        break;
                    case UserTokensRevoked ended:
                        RemoveWhere(one => one.User == ended.User);
                        break;
                    case AllTokensRevoked:
                        held.Clear();
                        break;
                }
            }
        }
    }

    // A restarted node applies old logins, which must not begin a new life. Only they are dated by the leader's clock, which may be wrong.
    private long IssuedAtMillis(TokenIssued token) => token.Login.Proposal.Origin != origin && token.Login.TimeMillis < startWallMillis
        ? token.Login.TimeMillis - startWallMillis
        : nowMillis();

    // Removes a tenth at once, so that a full table is not searched for every new token.
    private void MakeRoom()
    {
        if (held.Count < TokensMax)
            return;
        var now = nowMillis();
        RemoveWhere(one => one.EndsAtMillis <= now);
        if (held.Count < TokensMax)
            return;
        foreach (var token in held.OrderBy(one => one.Value.EndsAtMillis).Take(TokensMax / 10).Select(one => one.Key).ToArray())
            held.Remove(token);
    }

    private void RemoveWhere(Predicate<Held> condition)
    {
        foreach (var token in held.Where(one => condition(one.Value)).Select(one => one.Key).ToArray())
            held.Remove(token);
    }

    private sealed class Held(string user, long endsAtMillis)
    {
        public string User => user;

        public long EndsAtMillis { get; set; } = endsAtMillis;
    }
}
