using Lutra.Keyspace;
using Lutra.Keyspace.Alarms;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Following;

namespace Lutra.Node.Admission;

/// <summary>Keeps commands out of the log until every member can read them. A member stops at an entry that it cannot read.</summary>
/// <param name="Level">The cluster's feature level, or null if this node has no replica yet.</param>
internal readonly record struct FeatureGate(uint? Level)
{
    /// <summary>Whether an entry may name its caller.</summary>
    public bool AllowsCallers => Level is null or >= KeyspaceLimits.AuthFeatureLevel;

    /// <summary>Returns the command in a form that all members can read. Throws <see cref="LutraException"/> if there is none.</summary>
    public Command Admit(Command command) => command switch
    {
        // An ordinary lease can replace a bound one, because it only lasts longer.
        GrantLeaseCommand { IsBound: true } grant when !Has(KeyspaceLimits.BoundLeasesFeatureLevel) => grant with { IsBound = false },
        GrantTokenCommand { IsHashed: false } login when Has(KeyspaceLimits.HashedTokensFeatureLevel) =>
            login with { RandomPart = TokenText.HashOf(login.RandomPart), IsHashed = true },
        FollowCommand when !Has(KeyspaceLimits.FollowingFeatureLevel) => throw NeedsRelease("Following", "0.4.0"),
        ReplaceAccountsCommand { HasSubjectOrNestedClaim: true } when !Has(KeyspaceLimits.IssuerClaimsFeatureLevel) =>
            throw NeedsRelease("An issuer with subject_claim or a nested groups_claim", "0.6.0"),
        ReplaceAccountsCommand { Quotas.IsEmpty: false } when !Has(KeyspaceLimits.QuotasFeatureLevel) =>
            throw NeedsRelease("A quota for a prefix", "0.6.0"),
        ReplaceAccountsCommand when !Has(KeyspaceLimits.IssuersFeatureLevel) => throw NeedsRelease("Applying accounts", "0.5.0"),

        // Every release reads these two, so they are refused only while a new cluster agrees on its level.
        AlarmCommand when Level < KeyspaceLimits.AlarmFeatureLevel => throw NotConfirmed("alarms"),
        AuthCommand when !AllowsCallers => throw NotConfirmed("authentication"),
        _ => command,
    };

    /// <summary>Refuses what is too large for older members, which have only the default limits and do not extend a segment.</summary>
    /// <param name="operationsMax">This node's limit, which the command has passed.</param>
    public void CheckSize(Command command, int operationsMax, int uncompressedBytes, bool fitsSegment)
    {
        if (Has(KeyspaceLimits.LargeRequestsFeatureLevel))
            return;
        var isLong = operationsMax > KeyspaceLimits.OperationsMax
            && command is WriteCommand write && OperationRules.Check(write.Operation) is not null;
        if (isLong || uncompressedBytes > KeyspaceLimits.CommandBytesMax || !fitsSegment)
            throw NeedsRelease("A request of this size", "0.4.0", LutraError.TooLarge);
    }

    private bool Has(uint required) => Level >= required;

    private static LutraException NeedsRelease(string feature, string release, LutraError error = LutraError.Unavailable) =>
        new(error, $"{feature} needs release {release} or later on all members, and not all have confirmed that yet.");

    private static LutraException NotConfirmed(string feature) =>
        new(LutraError.Unavailable, $"Not all members have confirmed support for {feature} yet. Nothing was changed; try again.");
}
