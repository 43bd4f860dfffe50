using System.CommandLine;
using Lutra.Cli.Commands.Shell;
using Lutra.Cli.Options;
using Lutra.Cli.Output;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Dev;

/// <summary><c>lutra dev</c>: a cluster on this machine with a shell.</summary>
internal static class DevCommand
{
    public static Command Create(ProgramCommands commands)
    {
        var nodes = new Option<int?>("--nodes") { Description = $"The number of nodes, from 1 to {DevPlan.NodesMax} [default: as many as the directory holds, or 3]" };
        var folder = new Option<string>("--dir") { Description = "The directory for data and logs", DefaultValueFactory = _ => "lutra-dev" };
        var hosts = new Option<string>(OptionTable.AllowedHosts.Flag)
        {
            Description = OptionTable.AllowedHosts.Help,
            HelpName = OptionTable.AllowedHosts.ValueName,
        };
        var command = new Command(
            "dev", "Runs a cluster of three nodes on this machine, with a shell that can kill, stop, cut off and add nodes")
        {
            nodes, folder, hosts,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var count = parsed.GetValue(nodes);
            if (count is < 1 or > DevPlan.NodesMax)
            {
                ErrorOutput.Write($"--nodes is {count}, but must be from 1 to {DevPlan.NodesMax}.");
                return (int)ExitCode.Usage;
            }

            List<string> errors = [];
            var allowedHosts = AllowedHostsOf(parsed.GetValue(hosts), errors);
            if (errors.Count > 0)
            {
                errors.ForEach(ErrorOutput.Write);
                return (int)ExitCode.Usage;
            }

            try
            {
                await using var cluster = await DevCluster.StartAsync(parsed.GetRequiredValue(folder), count, allowedHosts);
                return (int)await new DevSession(cluster, commands).RunAsync(cancellationToken);
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                ErrorOutput.Write(fault.Message);
                return (int)ExitCode.Error;
            }
        });
        return command;
    }

    private static string[] AllowedHostsOf(string? given, List<string> errors)
    {
        Dictionary<string, string> flags = given is null ? [] : new() { [OptionTable.AllowedHosts.Key] = given };
        var values = new OptionSource(flags, Environment.GetEnvironmentVariable, null, errors).Read(OptionTable.AllowedHosts);
        string[] hosts = [.. values.Get(OptionTable.AllowedHosts)];
        if (values.OriginOf(OptionTable.AllowedHosts) is { } origin)
            errors.AddRange(AllowedHostList.Errors(hosts, origin));
        return hosts;
    }
}
