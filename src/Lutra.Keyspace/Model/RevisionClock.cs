using Lutra.Raft;

namespace Lutra.Keyspace.Snapshots;

/// <summary>
/// The first revision of a restored cluster is the time of its creation in Unix microseconds. No cluster sustains a million revisions a
/// second, so that is above every revision of an earlier cluster, even of one that nobody remembers. See docs/decisions/restoring.md.
/// </summary>
internal static class RevisionClock
{
    /// <inheritdoc cref="StateImport.RevisionJumpDefault"/>
    public const long JumpDefault = 1_000_000_000;

    /// <inheritdoc cref="StateImport.RevisionMax"/>
    public const long RevisionMax = 1L << 62;

    // A restored cluster carries its creation time in the highest 48 bits of its id, on which all members agree.
    private const int RandomBits = 80;

    // A clock outside these years is certainly wrong. Revisions reach 2^53 in 2255.
    private static readonly long EarliestMillis = new DateTimeOffset(2020, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
    private static readonly long LatestMillis = new DateTimeOffset(2200, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

    /// <summary>Puts the time of its creation into the random id of a restored cluster.</summary>
    public static ClusterId Stamp(ClusterId random, long unixMillis) =>
        new(((UInt128)(ulong)Math.Clamp(unixMillis, 0, LatestMillis) << RandomBits) | (random.Value & ((UInt128.One << RandomBits) - 1)));

    public static long CreatedMillis(ClusterId cluster) => (long)(cluster.Value >> RandomBits);

    /// <summary>Whether a clock that shows this time can be right: it is plausible, and later than the restored revision.</summary>
    public static bool IsUsable(long unixMillis, long restoredRevision) =>
        unixMillis >= EarliestMillis && unixMillis < LatestMillis && unixMillis * 1000 > restoredRevision;

    /// <summary>
    /// The first revision of a cluster that is created at this time. Without a usable clock it is a fixed distance ahead.
    /// </summary>
    public static long FirstRevision(long unixMillis, long restoredRevision) =>
        IsUsable(unixMillis, restoredRevision) ? unixMillis * 1000 : restoredRevision + JumpDefault;
}
