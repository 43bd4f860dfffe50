using Lutra.Abstractions;
using Lutra.Abstractions.Text;
using Lutra.Cli.Commands.Certificates;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Deployment;

/// <summary>The output of <c>lutra init</c>: what it has written, and what the operator does next.</summary>
internal static class NextSteps
{
    // The unit in deploy/debian allows writes there.
    private const string PackagedBackup = "/mnt/backup";

    public static IEnumerable<string> Of(ClusterFolder cluster, List<Machine> written)
    {
        foreach (var machine in cluster.Machines)
            yield return $"{cluster.In(machine.Host)}: node {machine.Id}, {StateOf(cluster, machine, written)}";
        if (cluster.Machines is [{ IsNew: true }])
            yield return "A cluster of one machine survives no failure. If you meant several, separate their names with spaces.";
        foreach (var note in cluster.Issuer.Notes().Concat(written.SelectMany(machine => NeedsOf(cluster, machine))))
            yield return note;
        yield return "";
        if (cluster.Issuer.Authorities.AreNew)
        {
            yield return "These files have new CAs, and are for a new cluster. On the machines of a running one, they lock everybody out.";
            yield return $"If its directory is lost or has leaked, see {Manual.ReplacingAll}";
            yield return "";
        }

        if (written.Find(machine => machine is { IsNew: false, IsIssued: true }) is { } renewed)
        {
            yield return "Copy the credentials of each renewed machine. Its node loads them without a restart:";
            yield return $"  {CopyOf(cluster, renewed, MachineSettings.Credentials)}";
        }

        var before = cluster.Machines.ConvertAll(machine => machine.Settings);
        if (written.Find(machine => !machine.IsNew && !before.Contains(machine.Settings)) is { } changed)
        {
            yield return "Copy the changed settings to each machine, and restart its node unless only the peers have changed:";
            yield return $"  {CopyOf(cluster, changed, MachineSettings.FileName)}";
            if (changed.Settings[OptionTable.BackupTo] is { } backup && !before.Exists(each => each[OptionTable.BackupTo] == backup))
                yield return $"The backup goes to {backup}.";
        }

        if (written.Find(machine => machine.IsNew) is { } added)
        {
            foreach (var line in ForNew(cluster, added))
                yield return line;
        }

        yield return "Then check the cluster:";
        yield return $"  . {ShellWord.QuoteIfNeeded(cluster.Script)}";
        yield return "  lutra doctor";
        yield return $"Keep {cluster.In()} safe. It has the root password and the keys of the CAs.";
    }

    /// <param name="files">A name or a pattern in the machine's directory.</param>
    public static string CopyOf(ClusterFolder cluster, Machine machine, string files) =>
        $"scp -r {Path.Combine(ShellWord.QuoteIfNeeded(cluster.In(machine.Host)), files)} "
        + ShellWord.QuoteIfNeeded($"root@{HostAndPort.Split(machine.Address).Host}:{machine.Settings.Folder}");

    private static string StateOf(ClusterFolder cluster, Machine machine, List<Machine> written)
    {
        var own = cluster.In(machine.Host) + Path.DirectorySeparatorChar;
        var renewed = cluster.Issuer.Kept.Exists(file => file.StartsWith(own, StringComparison.Ordinal)) ? "partly renewed" : "renewed";
        var names = cluster.NamesOf(machine).Except(HostNames.Loopback).DefaultIfEmpty(machine.Host);
        return written.Find(each => each.Host == machine.Host) switch
        {
            null => "unchanged",
            { IsNew: true } => $"new, for {string.Join(", ", names)}",
            { IsIssued: false } => "changed settings",
            var after => after.Settings == machine.Settings ? renewed : $"{renewed}, with changed settings",
        };
    }

    /// <summary>The files that the operator has to supply.</summary>
    private static IEnumerable<string> NeedsOf(ClusterFolder cluster, Machine machine)
    {
        foreach (var path in machine.Settings.Files.Where(path => machine.IsNew && !File.Exists(cluster.SourceOf(machine, path))))
            yield return $"{machine.Host} still needs {path}, which its settings name.";

        var clientsTrustCompany = cluster.Issuer.Authorities.HasCompanyCa
            || (machine.IsNew && cluster.Machines.Exists(cluster.HasCompanyCertificate));
        if (clientsTrustCompany && machine.IsIssued && cluster.ServerCertificateOf(machine) is { } file
            && !cluster.HasCompanyCertificate(machine))
        {
            yield return $"{machine.Host} still needs a certificate of your company's CA in place of {file}, and its key. "
                + "Clients that trust only that CA refuse the present one.";
        }
    }

    private static IEnumerable<string> ForNew(ClusterFolder cluster, Machine machine)
    {
        if (!cluster.Machines.TrueForAll(each => each.IsNew))
        {
            yield return $"After '. {ShellWord.QuoteIfNeeded(cluster.Script)}', tell the running cluster of each new machine, with one of:";
            yield return $"  lutra member add {ShellWord.QuoteIfNeeded(machine.PeerAddress)} --id {machine.Id}";
            yield return $"  lutra member replace OLD_ID {ShellWord.QuoteIfNeeded(machine.PeerAddress)} --id {machine.Id}";
            yield return "If a machine above was a mistake and has never run, delete its directory instead, and run 'lutra init' again.";
        }

        yield return machine.Settings[OptionTable.BackupTo] switch
        {
            null => "The cluster has no backup. To add one, run this command again with --backup-to.",
            ['s' or 'S', '3', ':', ..] => "Before the start, put the bucket's AWS_… variables into /etc/lutra/lutra.env, with mode 600.",
            var path => ForDirectory(path),
        };
        yield return "Install the package on each new machine, copy its files, and start it there:";
        yield return $"  {CopyOf(cluster, machine, "*")}";
        yield return "  systemctl start --no-block lutra    "
            + $"# or: lutra serve --config {machine.Settings.Folder}/{MachineSettings.FileName}";
    }

    private static string ForDirectory(string path) =>
        $"Before the start, mount the volume on each machine, and create {path} on it, writable for the user lutra."
        + ($"{path}/".StartsWith($"{PackagedBackup}/", StringComparison.Ordinal)
            ? ""
            : $" Add ReadWritePaths={path} with 'systemctl edit lutra'.");
}
