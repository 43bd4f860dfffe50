using Lutra.Abstractions;
using Lutra.Abstractions.Text;
using Lutra.Cli.Commands.Certificates;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Deployment;

/// <summary>
/// The operator's directory: the CAs, the root password, and a subdirectory for each machine with only what that machine may have. Those
/// subdirectories are the only record of the cluster, so to forget a machine is to delete its own.
/// </summary>
/// <remarks>
/// No machine has the option <c>join</c>. An empty node that the cluster expects joins without it, and so the same files serve for the
/// first start, for a lost disk and for a restore.
/// </remarks>
internal sealed class ClusterFolder(string folder, Issuer issuer)
{
    public const string Password = "root-password";

    private const UnixFileMode OpenDirectory = (UnixFileMode)0b_111_101_101;

    /// <summary>All machines, in the order of their ids. Existing ones have the settings with which they were read.</summary>
    public List<Machine> Machines { get; } = ReadMachines(folder);

    public Issuer Issuer => issuer;

    /// <summary>The shell script with the settings of the operator's commands.</summary>
    public string Script => In("env");

    public string In(params ReadOnlySpan<string> names) => Path.Combine([folder, .. names]);

    public string CredentialOf(Machine machine, string name) => In(machine.Host, MachineSettings.Credentials, name);

    /// <summary>The file here that becomes this file on the machine; null if that is outside the machine's directory.</summary>
    public string? SourceOf(Machine machine, string path) => path.StartsWith($"{machine.Settings.Folder}/", StringComparison.Ordinal)
        ? In([machine.Host, .. path[machine.Settings.Folder.Length..].Split('/')])
        : null;

    /// <summary>The file here with the certificate that the machine shows to clients; null if there is none.</summary>
    public string? ServerCertificateOf(Machine machine) =>
        SourceOf(machine, machine.Settings[OptionTable.CertFile] ?? "") is { } file && CertificateFile.All(file).Count > 0 ? file : null;

    public bool HasCompanyCertificate(Machine machine) =>
        ServerCertificateOf(machine) is { } file && !Authorities.IsOfLutra(CertificateFile.Leaf(file)!.Issuer);

    public string[] NamesOf(Machine machine) =>
        HostNames.OfNode(CredentialOf(machine, "server.crt"), CredentialOf(machine, "peer.crt")) ?? [];

    /// <summary>Adds or renews the named machines. The others keep their certificates.</summary>
    /// <param name="named">The names of each machine, beginning with its host. Empty: all machines.</param>
    /// <param name="changes">Options to set on those machines.</param>
    /// <param name="backup">A destination to set on all machines, because any of them may have to continue the backup.</param>
    public List<Machine> Write(string[][] named, IReadOnlyDictionary<OptionInfo, string> changes, string? backup)
    {
        if (named.Length == 0 && Machines.Count == 0)
        {
            throw new UsageException($"There is no cluster in {folder}. Name its directory with --dir, or the machines of a new cluster. "
                + $"If the directory of a running cluster is lost, see {Manual.ReplacingAll}");
        }

        if (named.Length == 0)
            named = [.. Machines.Select(machine => (string[])[machine.Host, .. HostNames.In(CredentialOf(machine, "peer.crt")) ?? []])];
        Prepare();
        var shared = SharedNames();
        var model = Machines.Find(machine => machine.Settings[OptionTable.BackupTo] is not null) ?? Machines.FirstOrDefault();
        foreach (var host in named.Select(names => names[0]).Except([.. Machines.Select(machine => machine.Host)]))
            Machines.Add(Machine.Create(host, NextId(), (model ?? Machines.FirstOrDefault())?.Settings));

        var peers = string.Join(',', Machines.Select(machine => $"{machine.Id}={machine.PeerAddress}"));
        List<Machine> written = [];
        foreach (var before in Machines)
        {
            var machine = backup is null ? before : before with { Settings = before.Settings.With(OptionTable.BackupTo, backup) };
            if (Array.Find(named, names => names[0] == machine.Host) is { } names)
            {
                machine = machine with { Settings = machine.Settings.With(OptionTable.Peers, peers).With(changes), IsIssued = true };
                WriteCredentials(machine, machine.IsNew ? [.. names, .. shared] : names, model);
            }

            if (machine == before)
                continue;

            // The settings come last, so that a directory counts as a machine only once it is complete.
            OutputFile.WriteText(In(machine.Host, MachineSettings.FileName), machine.Settings.Text, isSecret: false);
            written.Add(machine);
        }

        WriteScript();
        return written;
    }

    /// <summary>Gives a machine the files that are the same on all: the CAs that it trusts, and root's password.</summary>
    public void Share(Machine machine)
    {
        foreach (var name in (string[])[$"{Authorities.ClientCa}.crt", $"{Authorities.PeerCa}.crt", Password])
            OutputFile.WriteText(CredentialOf(machine, name), TextInput.ReadFile(In(name)), isSecret: name == Password);

        // scp gives a directory the mode of its source, and the node's user must be able to enter it. The keys have their own modes.
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(In(machine.Host, MachineSettings.Credentials), OpenDirectory);
    }

    public void GeneratePassword() => OutputFile.WriteText(In(Password), PeerSecrets.Generate() + "\n", isSecret: true);

    // Only bash and zsh tell a script where it is. Other shells use the place where it was written.
    public void WriteScript()
    {
        var text = $$"""
            # For a POSIX shell. "lutra init" rewrites this file.
            lutra_dir=${ZSH_VERSION:+$0}${BASH_SOURCE:-}
            lutra_dir=${lutra_dir:+$(CDPATH='' cd -- "$(dirname -- "$lutra_dir")" > /dev/null && pwd)}
            [ -f "$lutra_dir/{{Password}}" ] || lutra_dir={{ShellWord.Quote(Path.GetFullPath(folder))}}
            export LUTRA_ENDPOINTS={{ShellWord.Quote(string.Join(',', Machines.Select(machine => $"https://{machine.Address}")))}}
            export LUTRA_CACERT="$lutra_dir/{{Path.GetFileName(issuer.Authorities.TrustedByClients)}}"
            export LUTRA_USER="root:$(cat "$lutra_dir/{{Password}}")"
            unset lutra_dir

            """;
        OutputFile.WriteText(Script, text.ReplaceLineEndings("\n"), isSecret: false);
    }

    private static List<Machine> ReadMachines(string folder) => !Directory.Exists(folder) ? [] :
    [
        .. Directory.GetDirectories(folder).Where(each => File.Exists(Path.Combine(each, MachineSettings.FileName))).Select(Machine.Read)
            .OrderBy(machine => machine.Id.Length).ThenBy(machine => machine.Id, StringComparer.Ordinal),
    ];

    private long NextId() => Machines.Select(machine => SettingNumber.TryParse(machine.Id, out var id) ? id : 0).DefaultIfEmpty().Max() + 1;

    /// <summary>Creates the directory and the password of a new cluster, and checks that an existing one still has its secrets.</summary>
    private void Prepare()
    {
        issuer.Authorities.Check(mustExist: Machines.Count > 0, $"see {Manual.ReplacingAll}");
        if (Machines.GroupBy(machine => machine.Id).FirstOrDefault(same => same.Count() > 1) is { } clash)
            throw new IOException($"{string.Join(" and ", clash.Select(machine => In(machine.Host)))} have the same id. Remove one.");
        if (File.Exists(In(Password)))
            return;
        if (Machines.Count > 0)
            throw new IOException($"{In(Password)} is missing. Put it back, or write the present password of root into it.");
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(folder);
        else
            Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        GeneratePassword();
    }

    /// <summary>The names that the certificates of all machines have, such as that of a load balancer.</summary>
    private string[] SharedNames() => Machines.Count == 0 ? [] :
    [
        .. NamesOf(Machines[0]).Except(Machines.Select(machine => machine.Host))
            .Where(name => Machines.TrueForAll(machine => NamesOf(machine).Contains(name))),
    ];

    /// <param name="model">The machine from which a new one has its settings; null in a new cluster.</param>
    private void WriteCredentials(Machine machine, string[] names, Machine? model)
    {
        Directory.CreateDirectory(In(machine.Host, MachineSettings.Credentials));
        string[] hosts = [.. names, HostAndPort.Parse(machine.Address).Host, .. NamesOf(machine)];
        var modelPath = machine.IsNew && model is not null ? CredentialOf(model, "peer") : null;
        issuer.IssueNode(machine.Id, hosts, CredentialOf(machine, "server"), CredentialOf(machine, "peer"), modelPath);
        Share(machine);
        if (machine.IsNew && machine.Settings[OptionTable.BackupKeyFile] is { } key)
            CopyFromOthers(machine, key);

        // The settings may name a company's certificate in another file.
        if (HasCompanyCertificate(machine) && ServerCertificateOf(machine) is { } used && used != CredentialOf(machine, "server.crt"))
            issuer.Kept.Add(used);
        if (ServerCertificateOf(machine) is { } served)
            issuer.CheckKept(served, [HostAndPort.Parse(machine.Address).Host, .. hosts.Except(HostNames.Loopback)]);
    }

    private void CopyFromOthers(Machine machine, string path)
    {
        var source = Machines.Select(other => SourceOf(other, path)).FirstOrDefault(File.Exists);
        if (source is not null && SourceOf(machine, path) is { } target && !File.Exists(target))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(source, target);
        }
    }
}
