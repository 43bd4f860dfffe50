using System.CommandLine;
using Lutra.Cli.Commands.Shell;
using Lutra.Cli.Options;
using Lutra.Cli.Output;
using Lutra.Hosting;
using Lutra.Node.Api.Host;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Serve;

internal static class ServeCommand
{
    public static Command Create(ProgramCommands commands)
    {
        var command = new Command("serve", "Runs a node");
        var options = OptionTable.All.ToDictionary(
            each => each.Key,
            each => new Option<string?>(each.Flag, [$"-{each.Key}", .. each.Aliases])
            {
                Description = each.Help,
                HelpName = each.ValueName,
                Arity = ArgumentArity.ZeroOrOne,
            });
        var config = new Option<string?>("--config") { Description = "A file with lines \"option = value\". Flags and environment variables take precedence", HelpName = "FILE" };
        foreach (var option in options.Values)
            command.Add(option);
        var untilInputEnds = new Option<bool>("--until-input-ends") { Description = "Stop when standard input is closed, so that the node exits with its parent process", Hidden = true };
        command.Add(config);
        command.Add(untilInputEnds);
        command.SetAction((parsed, cancellationToken) =>
        {
            var errors = new List<string>();
            var given = options.Where(each => parsed.GetResult(each.Value) is { Implicit: false }).ToDictionary(each => each.Key, each => parsed.GetValue(each.Value) ?? "");
            var file = parsed.GetValue(config) is { } path ? OptionFile.Read(path, ServeOptions.Names, errors) : null;
            var serve = Resolve(given, file, errors);
            if (errors.Count == 0)
            {
                serve = IgnoredVariables.Apply(serve, Environment.GetEnvironmentVariable) with { Commands = commands };
                return NodeProcess.RunAsync(serve, parsed.GetValue(untilInputEnds), cancellationToken);
            }

            foreach (var error in errors)
                ErrorOutput.Write(error);
            return Task.FromResult((int)ExitCode.Usage);
        });
        return command;
    }

    /// <summary>Without an id, continues with the only node in the folder.</summary>
    private static ServeOptions Resolve(Dictionary<string, string> given, OptionFile? file, List<string> errors)
    {
        var source = new OptionSource(given, Environment.GetEnvironmentVariable, file, errors);
        var options = ServeOptions.From(source, errors);
        var node = options.Node;
        if (errors.Count > 0)
            return options;
        var stored = node.LabelGiven ? null : StoredNodes.FindOnlyNode(node.Directory, node.Label);
        if (DataFolder.FindAccidentalMove(source.Read(OptionTable.All), file, node, stored?.Label ?? node.Label) is { } move)
            errors.Add(move);
        if (stored is not null)
        {
            given[OptionTable.Id.Key] = stored.Label;
            return ServeOptions.From(new OptionSource(given, Environment.GetEnvironmentVariable, file, errors), errors) with
            {
                Notes = [$"Starting the existing node {stored.Label} in {node.Directory}. To start a different node in this directory, add --id."],
            };
        }

        var origin = node.OriginOf(OptionTable.Dir);
        if (DataFolder.FindMistake(node.Directory, origin, node.Label, node.ClusterName) is { } mistake)
            errors.Add(mistake);
        if (DataFolder.FindIgnoredRestore(node) is { } ignored)
            errors.Add(ignored);
        if (errors.Count == 0 && (FirstStart.FindStoppedStore(node) ?? DataFolder.FindEtcdData(node)) is { } beside)
            errors.Add(beside);
        return DataFolder.ExplainEmptyStart(node.Directory, node.Label, node.LabelGiven) is { } note
            ? options with { Notes = [note] }
            : options;
    }
}
