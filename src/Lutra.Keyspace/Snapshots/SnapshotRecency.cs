using System.Globalization;
using Lutra.Keyspace.Layout;

namespace Lutra.Keyspace.Snapshots;

/// <summary>Says how recent a snapshot is, from the <see cref="StateRecord.TimeMillis"/> of its state.</summary>
internal static class SnapshotRecency
{
    private const long SkewMillisMax = 60_000;

    /// <summary>Null if nothing was written, or if a clock that was once ahead hides the time.</summary>
    public static string? LastWrite(long logMillis, long takenMillis) =>
        logMillis > 0 && logMillis - SkewMillisMax <= takenMillis && logMillis <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(logMillis).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture)
            : null;

    /// <summary>For a snapshot that no majority has confirmed.</summary>
    public static string Describe(long logMillis, long takenMillis) =>
        $"Its last write is from {LastWrite(logMillis, takenMillis) ?? "an unknown time"}; the cluster may have acknowledged later ones.";
}
