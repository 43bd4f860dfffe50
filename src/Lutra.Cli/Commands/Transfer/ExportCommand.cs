using System.CommandLine;
using Lutra.Abstractions;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Transfer;

internal sealed class ExportCommand : ClientCommand
{
    private readonly Argument<string> file = ExportFile.Argument();
    private readonly KeySelection range = new(KeyForms.Range);
    private readonly MomentOption moment = MomentOption.At();

    private ExportCommand()
        : base("export", "Exports keys and values as lines of JSON, all at one revision")
    {
        Add(file);
        range.AddTo(this);
        Add(moment);
    }

    public static Command Create() => new ExportCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var wanted = range.Of(parsed);
        var asked = await moment.Of(parsed).ResolveAsync(client.History, default, cancellationToken);
        var counted = await client.RangeAsync(new RangeOperation(wanted, CountOnly: true, Revision: asked), default, cancellationToken);
        var at = asked.Value > 0 ? asked : counted.Revision;
        var path = parsed.GetRequiredValue(file);
        await ExportFile.WriteAsync(path, output => WriteAsync(client, wanted, at, counted.Count, output, cancellationToken));
        ErrorOutput.Hint($"{Plural.Of(counted.Count, "key")} at revision {at}.");
        return ExitCode.Ok;
    }

    private static Task<long> WriteAsync(ILutraClient client, KeyRange wanted, Revision at, long count, TextWriter output, CancellationToken cancellationToken) =>
        TransferProgress.ShowAsync("export", count, async moved =>
        {
            var written = 0L;
            await foreach (var page in new RangePager(client).PagesAsync(new RangeOperation(wanted, Revision: at), cancellationToken))
            {
                foreach (var each in page.KeyValues)
                    await output.WriteLineAsync(ExportLine.Write(each));
                written += page.KeyValues.Length;
                moved(written);
            }

            await output.FlushAsync(cancellationToken);
            return written;
        });
}
