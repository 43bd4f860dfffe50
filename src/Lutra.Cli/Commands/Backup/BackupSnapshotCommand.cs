using System.CommandLine;
using Lutra.Cli.Commands.Transfer;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Backup;

internal sealed class BackupSnapshotCommand : ArchiveCommand
{
    private readonly Argument<string> file = new("file") { Description = "The file to write; - is standard output" };
    private readonly PointOptions point = new();
    private readonly Option<string> workDirectory = BackupCommand.WorkDirectory();

    public BackupSnapshotCommand()
        : base("snapshot", "Writes a point of the backup as a snapshot of etcd, with its exact revisions")
    {
        Add(file);
        point.AddTo(this);
        Add(workDirectory);
    }

    protected override ExitCode RunOnBackup(ParseResult parsed, ResultWriter writer)
    {
        var request = point.Of(parsed, TimelineOf(parsed));
        var at = With(parsed, tools => tools.EtcdSnapshot(request, parsed.GetValue(workDirectory) ?? Path.GetTempPath(), Write));
        ErrorOutput.Hint($"Wrote a snapshot of {at}.");
        return ExitCode.Ok;

        void Write(IEnumerable<ReadOnlyMemory<byte>> pieces) => ExportFile.WriteBytesAsync(parsed.GetRequiredValue(file), async output =>
        {
            foreach (var piece in pieces)
                await output.WriteAsync(piece);
            await output.FlushAsync();
        }).GetAwaiter().GetResult();
    }
}
