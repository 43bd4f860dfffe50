using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Commands;

/// <summary>What every member must support before a command may enter the log.</summary>
/// <param name="Name">Names the feature in the error that clients get until then.</param>
/// <param name="Release">The first release that has <paramref name="Level"/>.</param>
internal sealed record Feature(uint Level, string Name, string Release)
{
    public static readonly Feature Basic = new(1, "keys and leases", "0.1.0");
    public static readonly Feature Auth = new(KeyspaceLimits.AuthFeatureLevel, "authentication", "0.1.0");
    public static readonly Feature Alarms = new(KeyspaceLimits.AlarmFeatureLevel, "alarms", "0.1.0");

    // The names of later features begin a sentence: "Following needs release 0.4.0".
    public static readonly Feature BoundLeases = new(KeyspaceLimits.BoundLeasesFeatureLevel, "A bound lease", "0.3.0");
    public static readonly Feature Following = new(KeyspaceLimits.FollowingFeatureLevel, "Following", "0.4.0");
    public static readonly Feature LargeRequests = new(KeyspaceLimits.LargeRequestsFeatureLevel, "A request of this size", "0.4.0");
    public static readonly Feature Accounts = new(KeyspaceLimits.IssuersFeatureLevel, "Applying accounts", "0.5.0");
    public static readonly Feature HashedTokens = new(KeyspaceLimits.HashedTokensFeatureLevel, "A hashed token", "0.6.0");
    public static readonly Feature Quotas = new(KeyspaceLimits.QuotasFeatureLevel, "A quota for a prefix", "0.6.0");
    public static readonly Feature IssuerClaims =
        new(KeyspaceLimits.IssuerClaimsFeatureLevel, "An issuer with subject_claim or a nested groups_claim", "0.6.0");
    public static readonly Feature History = new(KeyspaceLimits.HistoryFeatureLevel, "A record of the history's limits", "0.12.0");
    public static readonly Feature Reverts = new(KeyspaceLimits.RevertsFeatureLevel, "A revert in a full store", "0.12.0");
}
