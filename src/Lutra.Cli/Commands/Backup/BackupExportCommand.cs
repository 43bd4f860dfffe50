using System.CommandLine;
using Lutra.Cli.Commands.Transfer;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Copies;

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
        var (request, wanted, exporter) = (point.Of(parsed, TimelineOf(parsed)), range.Of(parsed), (Exporter?)null);
        var path = parsed.GetRequiredValue(file);
        var at = With(parsed, tools => tools.Export(request, wanted, parsed.GetValue(workDirectory) ?? Path.GetTempPath(), Write));
        ExportFile.Report(exporter!, $"of {at}");
        return ExitCode.Ok;

        void Write(IEnumerable<KeyValue> keys, Func<long, long?> ttlOf) => ExportFile.WriteAsync(path, async output =>
        {
            exporter = new Exporter((lease, _) => Task.FromResult(ttlOf(lease)), findLease: (_, _) => Task.FromResult(0L));
            foreach (var each in keys)
                await exporter.WriteAsync([each], output, CancellationToken.None);
        }).GetAwaiter().GetResult();
    }
}
