using System.CommandLine;
using Lutra.Cli.Commands.Transfer;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Backup;

internal sealed class BackupExportCommand : ArchiveCommand
{
    private readonly Argument<string> file = ExportFile.Argument();
    private readonly PointOptions point = new();
    private readonly KeySelection range = new(KeyForms.Range);
    private readonly Option<string> workDirectory = BackupCommand.WorkDirectory();

    public BackupExportCommand()
        : base("export", "Exports keys and values at a point of the backup as lines of JSON, for lutra import")
    {
        Add(file);
        point.AddTo(this);
        range.AddTo(this);
        Add(workDirectory);
    }

    protected override ExitCode RunOnBackup(ParseResult parsed, ResultWriter writer)
    {
        var (request, wanted, count) = (point.Of(parsed, TimelineOf(parsed)), range.Of(parsed), 0L);
        var at = With(parsed, tools => tools.Export(request, wanted, parsed.GetValue(workDirectory) ?? Path.GetTempPath(), Write));
        ErrorOutput.Hint($"{Plural.Of(count, "key")} of {at}.");
        return ExitCode.Ok;

        void Write(IEnumerable<KeyValue> keys) => ExportFile.WriteAsync(parsed.GetRequiredValue(file), async output =>
        {
            foreach (var each in keys)
            {
                await output.WriteLineAsync(ExportLine.Write(each));
                count++;
            }
        }).GetAwaiter().GetResult();
    }
}
