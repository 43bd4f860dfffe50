using Lutra.Keyspace.Alarms;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Views;
using Lutra.Simulation.Runs;

namespace Lutra.Simulation.Workloads.Backups;

/// <summary>Everything that readers see of a state, except its history.</summary>
/// <param name="Keys">A hash of all keys with their values and revisions.</param>
/// <param name="Leases">The leases, each with its time to live and its keys.</param>
internal sealed record StateSummary(long Revision, long KeyCount, ulong Keys, string Leases, AuthState Auth, AlarmState Alarms)
{
    private const int KeysAtOnce = 200;

    /// <summary>The same for a snapshot file.</summary>
    public byte[] Snapshot { get; init; } = [];

    public string TakenOf { get; init; } = "";

    public static StateSummary Of(KeyspaceView view)
    {
        var print = new Fingerprint();
        var count = 0L;
        for (var range = KeyRange.All; ;)
        {
            var page = view.Range(new RangeOperation(range, KeysAtOnce));
            foreach (var pair in page.KeyValues)
            {
                print.Add(pair.Key.Span);
                print.Add(pair.Value.Span);
                print.Add((ulong)pair.CreateRevision.Value);
                print.Add((ulong)pair.ModRevision.Value);
                print.Add((ulong)pair.Version);
                print.Add((ulong)pair.Lease);
            }

            count += page.KeyValues.Length;
            if (!page.More)
                return new StateSummary(view.Revision.Value, count, print.Value, LeasesOf(view), view.Auth, view.Alarms);
            range = range with { From = (byte[])[.. page.KeyValues[^1].Key.Span, 0] };
        }
    }

    private static string LeasesOf(KeyspaceView view) => string.Join("; ", view.Leases(0, int.MaxValue).Select(lease =>
        $"{lease.Lease} for {lease.TtlSeconds} s: {string.Join(' ', view.KeysOfLease(lease.Lease).Select(Convert.ToHexString))}"));

    /// <summary>The difference to <paramref name="other"/>, which was restored from this with a higher revision; null: none.</summary>
    public string? DifferenceTo(StateSummary other, long revisionJump)
    {
        if (other.Revision != Revision + revisionJump)
            return $"it begins at revision {other.Revision}, {revisionJump} after {Revision}";
        if (other.KeyCount != KeyCount || other.Keys != Keys)
            return $"its {other.KeyCount} keys are not the {KeyCount} of the snapshot";
        if (other.Leases != Leases)
            return $"its leases are {other.Leases}, and those of the snapshot {Leases}";
        if (!other.Alarms.All.SequenceEqual(Alarms.All))
            return $"its alarms are {string.Join(", ", other.Alarms.All)} and not {string.Join(", ", Alarms.All)}";
        return AreSame(other.Auth, Auth) ? null : "its users and roles differ";
    }

    public static bool AreSame(AuthState one, AuthState other) => one.IsEnabled == other.IsEnabled && one.Revision == other.Revision
        && one.Users.Values.Select(Describe).SequenceEqual(other.Users.Values.Select(Describe))
        && one.Roles.Values.Select(Describe).SequenceEqual(other.Roles.Values.Select(Describe));

    private static string Describe(UserAccount user) => $"{user.Name} {user.PasswordHash} {user.NoPassword} {string.Join(',', user.Roles)}";

    private static string Describe(RoleAccount role) => $"{role.Name} {string.Join(',', role.Permissions.Select(Describe))}";

    private static string Describe(Permission permission) =>
        $"{permission.Kind} {Convert.ToHexString(permission.Range.From.Span)} {(permission.Range.End is { } end ? Convert.ToHexString(end.Span) : "-")}";
}
