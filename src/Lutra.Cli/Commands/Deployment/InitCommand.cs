using System.CommandLine;
using Lutra.Cli.Commands.Backup;
using Lutra.Cli.Commands.Certificates;
using Lutra.Cli.Input;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Deployment;

/// <summary>Writes the files of a cluster's machines, and says what to do with them. Connects to nothing.</summary>
internal sealed class InitCommand : IssuingCommand
{
    private readonly Argument<string[]> hosts = new("host")
    {
        Description = "The name or address of a machine. More names for its certificate may follow, after commas "
            + "[default: all machines in the directory]",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string?> backup = new(OptionTable.BackupTo.Flag)
    {
        Description = "Back up every write continuously to this bucket, or to a directory that all machines share. "
            + "A new directory gets /lutra/prod appended, unless it ends in /lutra/NAME",
        HelpName = OptionTable.BackupTo.ValueName,
    };

    private readonly Option<string?> target = new("--config-dir")
    {
        Description = $"Where each machine will keep its files [default: {MachineSettings.DefaultFolder}]",
        HelpName = "DIR",
    };

    private readonly Option<string?> rotate = new(Rotation.Flag)
    {
        Description = "Replace the CAs and the root password of a running cluster, in three rounds: begin, switch and finish",
        HelpName = "ROUND",
    };

    public InitCommand()
        : base("init", "Writes the settings, certificates and password of a cluster of several machines", "lutra-deploy")
    {
        Add(hosts);
        Add(backup);
        Add(target);
        Add(rotate);
    }

    protected override void Write(ParseResult parsed, string directory, Issuer issuer)
    {
        var lines = parsed.GetValue(rotate) is { } round ? Rotate(parsed, round, directory, issuer) : Issue(parsed, directory, issuer);
        foreach (var line in lines)
            Console.Out.WriteLine(line);
    }

    private IEnumerable<string> Issue(ParseResult parsed, string directory, Issuer issuer)
    {
        var named = Array.ConvertAll(parsed.GetValue(hosts) ?? [], NamesOf);
        if (named.CountBy(names => names[0]).FirstOrDefault(host => host.Value > 1).Key is { } twice)
            throw new UsageException($"{twice} is named twice. Each node needs a machine of its own.");
        Dictionary<OptionInfo, string> changes = parsed.GetValue(target) is { } path ? MachineSettings.PathsIn(FullPath(target, path)) : [];
        var cluster = new ClusterFolder(directory, issuer);
        var destination = parsed.GetValue(backup) is { } text ? Destination(text, cluster) : null;
        new Rotation(cluster).RefuseIfUnderWay();
        return NextSteps.Of(cluster, cluster.Write(named, changes, destination));
    }

    private IEnumerable<string> Rotate(ParseResult parsed, string name, string directory, Issuer issuer)
    {
        if (Array.FindAll(Enum.GetValues<RotationRound>(), each => Rotation.NameOf(each) == name) is not [var round])
            throw new UsageException($"{rotate.Name} is '{name}', but must be begin, switch or finish.");
        if (parsed.GetValue(hosts) is [_, ..] || parsed.GetValue(backup) is not null || parsed.GetValue(target) is not null)
            throw new UsageException($"{rotate.Name} cannot be combined with hosts, {backup.Name} or {target.Name}.");
        if (round == RotationRound.Begin && parsed.GetValue(Days) is not null)
            throw new UsageException($"The first round issues no certificates. Give {Days.Name} to '{rotate.Name} switch'.");

        var cluster = new ClusterFolder(directory, issuer);
        var rotation = new Rotation(cluster);
        rotation.Run(round);
        return RotationSteps.After(round, cluster, setsPassword: round == RotationRound.Begin || rotation.HasNewPassword);
    }

    private static string[] NamesOf(string text) => HostNames.TryParse(text.ToLowerInvariant()) is { } names && IsMachine(names[0])
        ? names
        : throw new UsageException($"'{text}' is invalid. Write a host without an id or a port, such as db1.example.org or 10.0.0.1.");

    // A plain number such as 3 is read as the address 0.0.0.3.
    private static bool IsMachine(string host) => host is not (['*', ..] or "::") && !host.StartsWith("0.0.", StringComparison.Ordinal)
        && PeerAddress.TryParse(Machine.AddressOf(host), out _) is not null;

    private string Destination(string text, ClusterFolder cluster)
    {
        try
        {
            return Destinations.Parse(text, isForReading: false) is S3Destination
                ? Plain(backup, text)
                : BackupDirectory(FullPath(backup, text), cluster);
        }
        catch (ArgumentException invalid)
        {
            throw new UsageException($"{backup.Name}: {invalid.Message}");
        }
    }

    /// <summary>
    /// A node takes a missing directory for an empty backup, but not one whose parent is missing too. The path may be a mount point, so a
    /// new backup lies two levels below it.
    /// </summary>
    private static string BackupDirectory(string path, ClusterFolder cluster)
    {
        var given = path.TrimEnd('/', '\\');
        var present = cluster.Machines.Select(machine => machine.Settings[OptionTable.BackupTo]);
        return present.FirstOrDefault(each => each?.TrimEnd('/', '\\') == given)
            ?? (given.Split('/', '\\') is [.., "lutra", _] ? given : $"{given}/lutra/prod");
    }

    // The path is one of the machines, so this one cannot complete it.
    private static string FullPath(Option option, string path) => path.StartsWith('/') || Path.IsPathFullyQualified(path)
        ? Plain(option, path)
        : throw new UsageException($"{option.Name} is '{path}', but must be a full path on the machines.");

    private static string Plain(Option option, string text) => !text.Any(c => char.IsControl(c) || c == '"')
        ? text
        : throw new UsageException($"{option.Name} cannot contain double quotes or control characters.");
}
