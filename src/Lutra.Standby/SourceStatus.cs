using System.Globalization;
using System.Text.RegularExpressions;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Standby;

/// <summary>Reads a member's status, which unlike the list of alarms adds no entry to etcd's log.</summary>
internal static partial class SourceStatus
{
    private static readonly Version FirstSafeVersion = new(3, 6);

    /// <summary>The member ids of the alarms CORRUPT; 0 for one that has none.</summary>
    public static ulong[] CorruptAlarms(V3.StatusResponse status) =>
    [
        .. status.Errors.Where(error => error.Contains("CORRUPT", StringComparison.Ordinal)).Select(
            alarm => ulong.TryParse(MemberId().Match(alarm).Groups[1].ValueSpan, CultureInfo.InvariantCulture, out var id) ? id : 0),
    ];

    /// <summary>Whether the member stops checking who changes users and roles while it has an alarm.</summary>
    public static bool AlarmsDropAuth(V3.StatusResponse status) => VersionOf(status.Version) is { } version && version < FirstSafeVersion;

    public static Version? VersionOf(string text) => Version.TryParse(text.Split('-')[0], out var version) ? version : null;

    /// <summary>
    /// The most revisions that a watch may lack before a snapshot is cheaper. For every 1,000 that etcd sends to such a watch it reads all
    /// that remain, and applies no write meanwhile, so that cost is quadratic. A snapshot's is linear in the size, and blocks no write.
    /// </summary>
    public static long BacklogMax(V3.StatusResponse status) => Math.Clamp((long)Math.Sqrt(status.DbSize / 8.0), 5_000, 20_000);

    /// <summary>The same in bytes. etcd holds all that a watch lacks in memory, more than once, but streams a snapshot.</summary>
    public static long BacklogBytesMax(V3.StatusResponse status) => Math.Max(64 * 1024 * 1024, status.DbSize / 8);

    [GeneratedRegex(@"memberID:\s*([0-9]+)")]
    private static partial Regex MemberId();
}
