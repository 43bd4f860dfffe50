using Lutra.Raft;

namespace Lutra.Keyspace.Model;

/// <summary>
/// A committed entry that this build cannot apply. Skipping it would make this node differ from the others, so the node stops.
/// </summary>
internal sealed class UnsupportedEntryException(LogPosition position, FormatException reason)
    : Exception($"Entry {position} of the log cannot be applied: {reason.Message}", reason)
{
    public LogPosition Position { get; } = position;

    /// <summary>The feature level that the entry needs; null if the entry is no valid command.</summary>
    public uint? RequiredLevel { get; } = (reason as FeatureLevelException)?.Required;
}

/// <summary>The bytes need a build with a higher feature level.</summary>
internal sealed class FeatureLevelException(uint required)
    : FormatException(
        $"it requires feature level {required}, but this version supports up to {KeyspaceLimits.FeatureLevel}; upgrade Lutra on this node")
{
    public uint Required { get; } = required;
}
