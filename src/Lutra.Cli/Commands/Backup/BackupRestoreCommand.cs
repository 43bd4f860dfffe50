using System.CommandLine;
using Lutra.Cli.Commands.Snapshots;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Backup;

internal sealed class BackupRestoreCommand : ArchiveCommand
{
    private readonly PointOptions point = new();
    private readonly NewNodeOptions node = new();

    public BackupRestoreCommand()
        : base("restore", "Creates the data of a node of a new cluster from a point of the backup. Run it for each node with the same point")
    {
        point.AddTo(this);
        node.AddTo(this);
    }

    protected override ExitCode RunOnBackup(ParseResult parsed, ResultWriter writer)
    {
        var (request, (options, members)) = (point.Of(parsed, TimelineOf(parsed)), node.Of(parsed));
        var (restored, timeline, at) = With(parsed, tools => tools.Restore(request, options));
        members?.Write(restored.Folder);
        if (!writer.IsJson)
        {
            node.Report(restored, options, members, from: at.ToString(), others: $"with --timeline {timeline} --index {at.Index}");
            return ExitCode.Ok;
        }

        var json = NewNodeOptions.Json(restored);
        (json["timeline"], json["point"]) = (timeline.ToString(), Json(at));
        ResultWriter.Json(json);
        return ExitCode.Ok;
    }
}
