using Lutra.Cli.Certificates;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Node;

namespace Lutra.Cli.Deployment;

/// <summary>
/// The operator's directory: the CAs, the root password, and a subdirectory for each machine with only what that machine may have. Those
/// subdirectories are the only record of the cluster, so to forget a machine is to delete its own.
/// </summary>
/// <remarks>
/// No machine has the option <c>join</c>. An empty node that the cluster expects joins without it, and so the same files serve for the
/// first start, for a lost disk and for a restore.
/// </remarks>
internal sealed class ClusterFolder(string folder, Authorities authorities)
{
    private const string Password = "root-password";

    /// <summary>All machines, in the order of their ids. Existing ones have the settings with which they were read.</summary>
    public List<Machine> Machines { get; } = ReadMachines(folder);

    /// <summary>The shell script with the settings of the operator's commands.</summary>
    public string Script => In("env");

    public string In(params ReadOnlySpan<string> names) => Path.Combine([folder, .. names]);

    /// <summary>Adds or renews the named machines, and leaves the others as they are.</summary>
    /// <param name="named">The names of each machine, beginning with its host. Empty: all machines.</param>
    /// <param name="changes">Options to set on those machines.</param>
    public List<Machine> Write(string[][] named, IReadOnlyDictionary<OptionInfo, string> changes)
    {
        if (named.Length == 0 && Machines.Count == 0)
            throw new UsageException($"There is no cluster in {folder}. Name its machines, or its directory with --dir.");
        if (named.Length == 0)
            named = [.. Machines.Select(machine => (string[])[machine.Host])];
        Prepare();
        foreach (var host in named.Select(names => names[0]).Except([.. Machines.Select(machine => machine.Host)]))
            Machines.Add(Machine.Create(host, NextId(), Machines.FirstOrDefault()?.Settings ?? MachineSettings.Initial));

        var peers = string.Join(',', Machines.Select(machine => $"{machine.Id}={machine.PeerAddress}"));
        List<Machine> written = [];
        foreach (var names in named)
        {
            var machine = Machines.Single(machine => machine.Host == names[0]);
            machine = machine with { Settings = machine.Settings.With(OptionTable.Peers, peers).With(changes) };
            WriteMachine(machine, names);
            written.Add(machine);
        }

        WriteScript();
        return written;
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
        authorities.Check(mustExist: Machines.Count > 0);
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
        OutputFile.WriteText(In(Password), PeerSecrets.Generate() + "\n", isSecret: true);
    }

    // The settings come last, so that a directory counts as a machine only once it is complete.
    private void WriteMachine(Machine machine, string[] names)
    {
        var credentials = Directory.CreateDirectory(In(machine.Host, MachineSettings.Credentials)).FullName;
        var server = Path.Combine(credentials, "server");
        string[] hosts = [.. names, HostAndPort.Parse(machine.Address).Host, .. HostNames.In($"{server}.crt") ?? []];
        authorities.IssueNode(machine.Id, hosts, server, Path.Combine(credentials, "peer"));
        foreach (var name in (string[])[$"{Authorities.ClientCa}.crt", $"{Authorities.PeerCa}.crt", Password])
            OutputFile.WriteText(Path.Combine(credentials, name), File.ReadAllText(In(name)), isSecret: name == Password);
        OutputFile.WriteText(In(machine.Host, MachineSettings.FileName), machine.Settings.Text, isSecret: false);
    }

    private void WriteScript()
    {
        var text = $"""
            # For a POSIX shell. "lutra init" rewrites this file.
            export LUTRA_ENDPOINTS={Quoted(string.Join(',', Machines.Select(machine => $"https://{machine.Address}")))}
            export LUTRA_CACERT={Quoted(Path.GetFullPath(In($"{Authorities.ClientCa}.crt")))}
            export LUTRA_USER="root:$(cat {Quoted(Path.GetFullPath(In(Password)))})"

            """;
        OutputFile.WriteText(Script, text.ReplaceLineEndings("\n"), isSecret: false);

        static string Quoted(string word) => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }
}
