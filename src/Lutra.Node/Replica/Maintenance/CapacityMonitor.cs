using System.Collections.Immutable;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Node.Watches;
using Lutra.Raft;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>Warns of unbounded history and of limits that are nearly reached, for the log, the status and the doctor. Loop only.</summary>
internal sealed class CapacityMonitor(ReplicaContext context, ReplicaStorage storage, RaftNode raft, WatchHub watches, HistoryAges history)
{
    private const long CheckEveryMillis = 1000;
    private const long LogEveryMillis = 3_600_000;

    private readonly Dictionary<(string Subject, bool IsReached), long> nextLogMillis = [];
    private long nextCheckMillis;
    private (AuthState? Of, int Roles, int Permissions) largest;

    public ImmutableArray<CapacityWarning> Warnings { get; private set; } = [];

    public void Tick(long nowMillis)
    {
        if (nowMillis < nextCheckMillis)
            return;
        nextCheckMillis = nowMillis + CheckEveryMillis;
        Warnings = [.. CheckLimits().Append(CheckHistory()).OfType<CapacityWarning>()];
        foreach (var warning in Warnings)
        {
            if (nowMillis < nextLogMillis.GetValueOrDefault((warning.Subject, warning.IsReached)))
                continue;
            nextLogMillis[(warning.Subject, warning.IsReached)] = nowMillis + LogEveryMillis;
            context.Node.Log(NodeEventLevel.Warning, warning.ToString());
        }
    }

    private CapacityWarning? CheckHistory()
    {
        // Clients such as Kubernetes compact the store themselves.
        if (history.WasCompactedRecently)
            return null;
        var (options, sizes) = (context.Options, storage.Tables.Sizes);
        // If keys are only added, the history is just the index of changes, which grows no faster than the data.
        if (history.Limits.AreSet || sizes.HistoryBytes < options.Tuning.HistoryWarningBytes || sizes.OldBytes < sizes.TableBytes / 10)
            return null;
        return new CapacityWarning(
            "history", $"Old versions of keys take {sizes.HistoryBytes >> 20} MiB, and will grow until the disk is full.",
            $"Set {options.Names[OptionTable.AutoCompactionRetention]} and {options.Names[OptionTable.AutoCompactionSize]} on every node, "
            + "unless a client such as kube-apiserver compacts the store.");
    }

    private CapacityWarning?[] CheckLimits()
    {
        var (keyspace, auth) = (storage.Keyspace, storage.Keyspace.Auth);
        if (largest.Of != auth)
            largest = (auth, auth.Users.Values.Max(user => (int?)user.Roles.Length) ?? 0, auth.Roles.Values.Max(role => (int?)role.Permissions.Length) ?? 0);
        return
        [
            CapacityWarning.OfLimit(
                "leases", keyspace.Counts.Leases, KeyspaceLimits.LeasesMax,
                "Each expiring key has one. Use shorter times to live, or revoke unused leases with 'lutra lease prune'."),
            CapacityWarning.OfLimit("watches", watches.Count, context.Options.WatchesMax, "Watch prefixes instead of single keys, or spread the clients over more nodes."),
            CapacityWarning.OfLimit("members", raft.Configuration.Members.Length, ClusterProposal.MembersMax, "Remove members that are no longer in use with 'lutra member remove'."),
            CapacityWarning.OfLimit("users", auth.Users.Count, KeyspaceLimits.UsersMax, "Delete unused users."),
            CapacityWarning.OfLimit("roles", auth.Roles.Count, KeyspaceLimits.RolesMax, "Delete unused roles."),
            CapacityWarning.OfLimit("roles of one user", largest.Roles, KeyspaceLimits.RolesOfUserMax, "Combine them into fewer roles."),
            CapacityWarning.OfLimit("permissions in one role", largest.Permissions, KeyspaceLimits.PermissionsOfRoleMax, "Grant prefixes instead of single keys."),
        ];
    }
}
