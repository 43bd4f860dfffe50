using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Node.Admission;

/// <summary>Keeps commands out of the log until every member can read them. A member stops at an entry that it cannot read.</summary>
/// <param name="Level">The cluster's feature level, or null if this node has no replica yet.</param>
internal readonly record struct FeatureGate(uint? Level)
{
    /// <summary>Whether an entry may name its caller.</summary>
    public bool AllowsCallers => Level is null or >= KeyspaceLimits.AuthFeatureLevel;

    /// <summary>Returns the command in a form that all members can read. Throws <see cref="LutraException"/> if there is none.</summary>
    public Command Admit(Command command)
    {
        var adapted = Adapt(command);
        var feature = CommandTraits.Of(adapted).Feature;
        if (feature.Level == Feature.Basic.Level || Has(feature))
            return adapted;
        if (feature.Level > Feature.Alarms.Level)
            throw NeedsRelease(feature, LutraError.Unavailable);

        // Every release reads the command, so it is refused only while a new cluster is known to be agreeing on its level.
        return Level is null ? adapted : throw NotConfirmed(feature);
    }

    /// <summary>Refuses what is too large for older members, which have only the default limits and do not extend a segment.</summary>
    /// <param name="operationsMax">This node's limit, which the command has passed.</param>
    public void CheckSize(Command command, int operationsMax, int uncompressedBytes, bool fitsSegment)
    {
        if (Has(Feature.LargeRequests))
            return;
        var isLong = operationsMax > KeyspaceLimits.OperationsMax
            && command is WriteCommand write && OperationRules.Check(write.Operation) is not null;
        if (isLong || uncompressedBytes > KeyspaceLimits.CommandBytesMax || !fitsSegment)
            throw NeedsRelease(Feature.LargeRequests, LutraError.TooLarge);
    }

    /// <summary>Chooses between the forms of a command that has an older and a newer one.</summary>
    private Command Adapt(Command command) => command switch
    {
        // An ordinary lease can replace a bound one, because it only lasts longer.
        GrantLeaseCommand { IsBound: true } grant when !Has(Feature.BoundLeases) => grant with { IsBound = false },
        WriteCommand { IsRevert: true } write when !Has(Feature.Reverts) => write with { IsRevert = false },
        GrantTokenCommand { IsHashed: false } login when Has(Feature.HashedTokens) =>
            login with { RandomPart = TokenText.HashOf(login.RandomPart), IsHashed = true },
        _ => command,
    };

    private bool Has(Feature feature) => Level >= feature.Level;

    private static LutraException NeedsRelease(Feature feature, LutraError error) =>
        new(error, $"{feature.Name} needs release {feature.Release} or later on all members, and not all have confirmed that yet.");

    private static LutraException NotConfirmed(Feature feature) =>
        new(LutraError.Unavailable, $"Not all members have confirmed support for {feature.Name} yet. Nothing was changed; try again.");
}
