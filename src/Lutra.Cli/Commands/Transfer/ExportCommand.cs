using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Recipes.Keys;
using Lutra.Settings.Copies;

namespace Lutra.Cli.Commands.Transfer;

internal sealed class ExportCommand : ClientCommand
{
    private readonly Argument<string> file = ExportFile.Argument();
    private readonly KeySelection range = new(KeyForms.Range);
    private readonly MomentOption moment = MomentOption.At();

    public ExportCommand()
        : base("export", "Exports keys and values as lines of JSON, all at one revision")
    {
        Add(file);
        range.AddTo(this);
        Add(moment);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var wanted = range.Of(parsed);
        var asked = await moment.Of(parsed).ResolveAsync(client.History, default, cancellationToken);
        var counted = await client.RangeAsync(new RangeOperation(wanted, CountOnly: true, Revision: asked), default, cancellationToken);
        var at = asked.Value > 0 ? asked : counted.Revision;
        var path = parsed.GetRequiredValue(file);
        var exporter = new Exporter(client);
        await ExportFile.WriteAsync(path, output => TransferProgress.ShowAsync("export", counted.Count, async moved =>
        {
            await foreach (var page in new RangePager(client).PagesAsync(new RangeOperation(wanted, Revision: at), cancellationToken))
            {
                await exporter.WriteAsync(page.KeyValues, output, cancellationToken);
                moved(exporter.Written + exporter.LeftOut);
            }

            await output.FlushAsync(cancellationToken);
            return exporter.Written;
        }));
        ExportFile.Report(exporter, $"at revision {at}");
        return ExitCode.Ok;
    }
}
