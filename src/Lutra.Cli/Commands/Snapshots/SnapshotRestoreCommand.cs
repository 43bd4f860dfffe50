using System.CommandLine;
using Lutra.Cli.Output;
using Lutra.Node.Backup.Tools;

namespace Lutra.Cli.Commands.Snapshots;

internal sealed class SnapshotRestoreCommand : OfflineCommand
{
    private readonly Argument<string> file = SnapshotCommand.FileArgument("The snapshot");
    private readonly NewNodeOptions node;
    private readonly Option<bool> skipHashCheck = SnapshotCommand.SkipHashCheck();

    /// <inheritdoc cref="NewNodeOptions" path="/param"/>
    public SnapshotRestoreCommand(Func<EtcdService>? readService = null)
        : base("restore", "Creates the data of a node of a new cluster from a snapshot of Lutra or etcd. Run it for each node with the same file")
    {
        node = new NewNodeOptions(readService);
        Add(file);
        node.AddTo(this);
        Add(skipHashCheck);
    }

    protected override ExitCode Run(ParseResult parsed, ResultWriter writer)
    {
        var (given, members) = node.Of(parsed);
        using var source = new SnapshotInput(parsed.GetRequiredValue(file));
        var options = given with { SkipHashCheck = parsed.GetValue(skipHashCheck) };
        var restored = TransferProgress.Show("restore", moved => FolderTools.Restore(source.Path, options, moved));
        members?.Write(restored.Folder);
        if (writer.IsJson)
            ResultWriter.Json(NewNodeOptions.Json(restored));
        else
            node.Report(restored, options, members, from: $"revision {restored.SourceRevision}", others: "from the same file");
        return ExitCode.Ok;
    }
}
