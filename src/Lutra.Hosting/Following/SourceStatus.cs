using System.Globalization;
using System.Text.RegularExpressions;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Hosting.Following;

/// <summary>Reads a member's status, which unlike the list of alarms adds no entry to etcd's log.</summary>
internal static partial class SourceStatus
{
    private static readonly Version FirstSafeVersion = new(3, 6);

    /// <summary>The member ids of the alarms CORRUPT; 0 for one that has none.</summary>
    public static ulong[] CorruptAlarms(Pb.StatusResponse status) =>
    [
        .. status.Errors.Where(error => error.Contains("CORRUPT", StringComparison.Ordinal)).Select(
            alarm => ulong.TryParse(MemberId().Match(alarm).Groups[1].ValueSpan, CultureInfo.InvariantCulture, out var id) ? id : 0),
    ];

    /// <summary>Whether the member stops checking who changes users and roles while it has an alarm.</summary>
    public static bool AlarmsDropAuth(Pb.StatusResponse status) =>
        Version.TryParse(status.Version.Split('-')[0], out var version) && version < FirstSafeVersion;

    [GeneratedRegex(@"memberID:\s*([0-9]+)")]
    private static partial Regex MemberId();
}
