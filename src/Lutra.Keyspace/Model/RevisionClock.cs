using Lutra.Keyspace.Snapshots;
using Lutra.Raft;

namespace Lutra.Keyspace.Model;

/// <summary>
/// The first revision of a restored cluster follows from the time of its creation. This clock advances faster than a cluster writes, so it
/// is above every revision of an earlier cluster, even of one that nobody remembers. See docs/design/decisions/restoring.md.
/// </summary>
internal static class RevisionClock
{
    /// <summary>The jump if no clock can be used: more than a cluster writes between a backup and its loss, by etcd's advice.</summary>
    public const long JumpDefault = 1_000_000_000;

    /// <inheritdoc cref="StateImport.RevisionMax"/>
    public const long RevisionMax = 1L << 62;

    /// <summary>Lua formats numbers with 14 digits, so it rounds revisions from this one on.</summary>
    public const long RoundedByLua = 100_000_000_000_000;

    private const long RevisionsPerMilli = 50;

    // Stores with 16 digits count Unix microseconds.
    private const long MicrosecondsFrom = 1_000_000_000_000_000;

    // About six years, or 10^13 revisions.
    private const long LeapMillis = 200_000_000_000;

    // A restored cluster carries its creation time in the highest 48 bits of its id, on which all members agree.
    private const int RandomBits = 80;

    private static readonly long EpochMillis = new DateTimeOffset(2025, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

    // A clock outside these years is certainly wrong. Microseconds reach 2^53 in 2255.
    private static readonly long EarliestMillis = new DateTimeOffset(2020, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
    private static readonly long LatestMillis = new DateTimeOffset(2200, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

    /// <summary>Puts the time of its creation into the random id of a restored cluster.</summary>
    public static ClusterId Stamp(ClusterId random, long unixMillis) =>
        new(((UInt128)(ulong)Math.Clamp(unixMillis, 0, LatestMillis) << RandomBits) | (random.Value & ((UInt128.One << RandomBits) - 1)));

    public static long CreatedMillis(ClusterId cluster) => (long)(cluster.Value >> RandomBits);

    /// <summary>The revision that belongs to a time, for a store with this revision; null if the time cannot be right.</summary>
    public static long? At(long unixMillis, long restoredRevision) => restoredRevision >= MicrosecondsFrom
        ? MicrosecondsAt(unixMillis)
        : (unixMillis - EpochMillis) * RevisionsPerMilli is > 0 and < RoundedByLua and var revision ? revision : null;

    /// <summary>
    /// The first revision of a cluster that is created at this time. Without a usable clock it is a fixed distance ahead.
    /// </summary>
    public static long FirstRevision(long unixMillis, long restoredRevision) =>
        At(unixMillis, restoredRevision) is { } clock ? LeapBeyond(restoredRevision, clock) : restoredRevision + JumpDefault;

    /// <summary>The rule of 0.4.0, for its restored directories and log entries.</summary>
    public static long FirstRevisionInMicroseconds(long unixMillis, long restoredRevision) =>
        MicrosecondsAt(unixMillis) is { } clock && clock > restoredRevision ? clock : restoredRevision + JumpDefault;

    private static long? MicrosecondsAt(long unixMillis) =>
        unixMillis >= EarliestMillis && unixMillis < LatestMillis ? unixMillis * 1000 : null;

    /// <summary>
    /// A store may be ahead of the clock, because an earlier one was wrong. Whole leaps give all its snapshots the same offset, so that a
    /// later restore still starts higher, and the offsets of successive restores do not add up.
    /// </summary>
    private static long LeapBeyond(long restoredRevision, long clock)
    {
        var leap = LeapMillis * (restoredRevision >= MicrosecondsFrom ? 1000 : RevisionsPerMilli);
        return clock > restoredRevision ? clock : clock + ((((restoredRevision - clock) / leap) + 1) * leap);
    }
}
