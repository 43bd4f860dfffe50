using System.CommandLine;
using Lutra.Cli.Backup;
using Lutra.Cli.Certificates;
using Lutra.Cli.Input;
using Lutra.Node;

namespace Lutra.Cli.Deployment;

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
        Description = "Back up every write continuously to this bucket, or to a directory that all machines share",
        HelpName = OptionTable.BackupTo.ValueName,
    };

    private readonly Option<string?> target = new("--config-dir")
    {
        Description = $"Where each machine will keep its files [default: {MachineSettings.DefaultFolder}]",
        HelpName = "DIR",
    };

    public InitCommand()
        : base("init", "Writes the settings, certificates and password of a cluster of several machines", "lutra-deploy")
    {
        Add(hosts);
        Add(backup);
        Add(target);
    }

    protected override void Write(ParseResult parsed, string directory, Authorities authorities)
    {
        var named = Array.ConvertAll(parsed.GetValue(hosts) ?? [], NamesOf);
        if (named.CountBy(names => names[0]).FirstOrDefault(host => host.Value > 1).Key is { } twice)
            throw new UsageException($"{twice} is named twice. Each node needs a machine of its own.");
        Dictionary<OptionInfo, string> changes = parsed.GetValue(target) is { } path ? MachineSettings.PathsIn(FullPath(target, path)) : [];
        if (parsed.GetValue(backup) is { } destination)
            changes[OptionTable.BackupTo] = Destination(destination);

        var cluster = new ClusterFolder(directory, authorities);
        var written = cluster.Write(named, changes);
        foreach (var line in NextSteps.Of(cluster, written))
            Console.Out.WriteLine(line);
    }

    private static string[] NamesOf(string text) => HostNames.TryParse(text.ToLowerInvariant()) is { } names && IsMachine(names[0])
        ? names
        : throw new UsageException($"'{text}' is invalid. Write a host without an id or a port, such as db1.example.org or 10.0.0.1.");

    // A plain number such as 3 is read as the address 0.0.0.3.
    private static bool IsMachine(string host) => host is not (['*', ..] or "::") && !host.StartsWith("0.0.", StringComparison.Ordinal)
        && PeerAddress.TryParse(Machine.AddressOf(host), out _) is not null;

    private string Destination(string text)
    {
        try
        {
            return Destinations.Parse(text, isForReading: false) is S3Destination ? Plain(backup, text) : FullPath(backup, text);
        }
        catch (ArgumentException invalid)
        {
            throw new UsageException($"{backup.Name}: {invalid.Message}");
        }
    }

    // The path is one of the machines, so this one cannot complete it.
    private static string FullPath(Option option, string path) => path.StartsWith('/') || Path.IsPathFullyQualified(path)
        ? Plain(option, path)
        : throw new UsageException($"{option.Name} is '{path}', but must be a full path on the machines.");

    private static string Plain(Option option, string text) => !text.Any(c => char.IsControl(c) || c == '"')
        ? text
        : throw new UsageException($"{option.Name} cannot contain double quotes or control characters.");
}
