using Lutra.Node;

namespace Lutra.Cli.Deployment;

/// <summary>The output of <c>lutra init</c>: what it has written, and what the operator does next.</summary>
internal static class NextSteps
{
    // The unit in deploy/debian allows writes there.
    private const string PackagedBackup = "/mnt/backup";

    public static IEnumerable<string> Of(ClusterFolder cluster, List<Machine> written)
    {
        foreach (var machine in cluster.Machines)
            yield return $"{cluster.In(machine.Host)}: node {machine.Id}, {StateOf(machine, written)}";
        if (cluster.Machines is [{ IsNew: true }])
            yield return "A cluster of one machine survives no failure. If you meant several, separate their names with spaces.";
        yield return "";
        if (written.Find(machine => !machine.IsNew) is { } renewed)
        {
            yield return "Copy the credentials of each renewed machine. Its node loads them without a restart:";
            yield return $"  {CopyOf(cluster, renewed, MachineSettings.Credentials)}";
        }

        if (written.Find(machine => !machine.IsNew && !cluster.Machines.Contains(machine)) is { } changed)
        {
            yield return "Changed settings apply once you copy them and restart the node. A change of the peers alone can wait:";
            yield return $"  {CopyOf(cluster, changed, MachineSettings.FileName)}";
        }

        if (written.Find(machine => machine.IsNew) is { } added)
        {
            foreach (var line in ForNew(cluster, added))
                yield return line;
        }

        yield return "Then check the cluster:";
        yield return $"  . {cluster.Script}";
        yield return "  lutra doctor";
        yield return $"Keep {cluster.In()} safe. It has the root password and the keys of the CAs.";
    }

    private static string StateOf(Machine machine, List<Machine> written) => written.Find(each => each.Host == machine.Host) switch
    {
        null => "unchanged",
        { IsNew: true } => "new",
        var after => after == machine ? "renewed" : "renewed, with changed settings",
    };

    private static IEnumerable<string> ForNew(ClusterFolder cluster, Machine machine)
    {
        if (!cluster.Machines.TrueForAll(each => each.IsNew))
        {
            yield return "Tell the running cluster of each new machine, with one of:";
            yield return $"  lutra member add {machine.PeerAddress} --id {machine.Id}";
            yield return $"  lutra member replace OLD_ID {machine.PeerAddress} --id {machine.Id}";
            yield return "If a machine above was a mistake and has never run, delete its directory instead, and run 'lutra init' again.";
        }

        yield return "Install the package on each new machine, copy its files, and start it there:";
        yield return $"  {CopyOf(cluster, machine, "*")}";
        yield return $"  systemctl start --no-block lutra    # or: lutra serve --config {FolderOf(machine)}/{MachineSettings.FileName}";
        yield return machine.Settings[OptionTable.BackupTo] switch
        {
            null => "The cluster has no backup. To add one, run this command again with --backup-to.",
            ['s' or 'S', '3', ':', ..] => "Before the start, put the bucket's AWS_… variables into /etc/lutra/lutra.env, with mode 600.",
            var path when $"{path}/".StartsWith($"{PackagedBackup}/", StringComparison.Ordinal) =>
                $"Before the start, mount {path} on each machine, writable for the user lutra.",
            var path => $"Before the start, mount {path} on each machine, writable for the user lutra, "
                + $"and add ReadWritePaths={path} with 'systemctl edit lutra'.",
        };
    }

    private static string CopyOf(ClusterFolder cluster, Machine machine, string files) =>
        $"scp -r {cluster.In(machine.Host, files)} root@{HostAndPort.Split(machine.Address).Host}:{FolderOf(machine)}";

    private static string FolderOf(Machine machine) =>
        machine.Settings[OptionTable.CertFile]?.Split($"/{MachineSettings.Credentials}/") is [var folder, _]
            ? folder
            : MachineSettings.DefaultFolder;
}
