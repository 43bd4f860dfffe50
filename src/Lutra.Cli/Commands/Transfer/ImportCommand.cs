using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Commands.Transfer.FromEtcd;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Copies;
using Lutra.Settings.Documents;
using Lutra.Settings.Review;
using Microsoft.AspNetCore.WebUtilities;

namespace Lutra.Cli.Commands.Transfer;

/// <summary>
/// Reads a file twice: first to find every reason not to import it, and then to write its keys in transactions. Keys that already have
/// their value are not written, so an interrupted import can be repeated.
/// </summary>
internal sealed class ImportCommand : ClientCommand
{
    // More of a pipe goes to a temporary file that only its owner can read.
    private const int BufferedBytesMax = 32 * 1024 * 1024;

    private readonly Argument<string> file = new("file")
    {
        Description = "A file with JSON, such as one of \"lutra export\"; - is standard input",
        DefaultValueFactory = _ => "-",
    };

    private readonly Option<long> from = new("--from-line") { Description = "Start at this line", DefaultValueFactory = _ => 1 };
    private readonly Option<bool> onlyMissing = new("--only-missing") { Description = "Leave keys that exist as they are" };
    private readonly Option<bool> overwrite = new("--overwrite")
    {
        Description = "Replace keys that exist with another value. With --from-etcd, also delete the keys that etcd lacks",
    };

    private readonly AllowOption allow = new();
    private readonly Confirmation confirmation = new("Count the keys that would be written", Confirmation.NeverAsks);
    private readonly FromEtcdOptions etcd;

    public ImportCommand()
        : base("import", "Imports keys and values from a JSON file, or copies a running etcd")
    {
        Add(file);
        Add(from);
        Add(onlyMissing);
        Add(overwrite);
        Add(allow);
        confirmation.AddTo(this);
        etcd = new FromEtcdOptions(overwrite);
        etcd.AddTo(this);
    }

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var path = parsed.GetRequiredValue(file);
        if (etcd.IsAsked(parsed))
        {
            if (parsed.GetValue(onlyMissing) || confirmation.IsDryRun(parsed) || allow.Of(parsed) != SettingsMistakes.None)
                throw new UsageException("--only-missing, --allow and --dry-run cannot be combined with --from-etcd.");
            if (parsed.GetResult(from) is { Implicit: false })
                ErrorOutput.Warn("--from-line is ignored, because --from-etcd reads no file.");
            return path == "-"
                ? await etcd.RunAsync(client, TimeoutOf(parsed), parsed, writer, cancellationToken)
                : throw new UsageException("Specify either a file or --from-etcd.");
        }

        if (parsed.GetValue(from) is < 1 and var first)
            throw new UsageException($"--from-line is {first}, but must be at least 1.");
        if (parsed.GetValue(onlyMissing) && parsed.GetValue(overwrite))
            throw new UsageException("--only-missing cannot be combined with --overwrite.");
        try
        {
            await using var input = InputFile.Open(path);
            await using var buffered = input.CanSeek ? null : new FileBufferingReadStream(input, BufferedBytesMax);
            return await ImportAsync(client, buffered ?? input, parsed, cancellationToken);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw InputFile.Unreadable(path, fault);
        }
    }

    private async Task<ExitCode> ImportAsync(ILutraClient client, Stream input, ParseResult parsed, CancellationToken cancellationToken)
    {
        var (first, allowed, isOnlyMissing) = (parsed.GetValue(from), allow.Of(parsed), parsed.GetValue(onlyMissing));
        var review = new ChangeReview(ChangeSource.Copy, YamlSyntax.FindFault);
        var plan = await PassAsync("check", review);
        if (!isOnlyMissing && plan.Differing.Sentence("The store has other values or expiries for these keys") is { } differing)
        {
            ErrorOutput.Write($"{differing} Nothing was imported.");
            ErrorOutput.Hint("To replace them, add --overwrite. To keep them and import the others, add --only-missing.");
            return ExitCode.CompareFailed;
        }

        review.Require(allowed, AllowOption.Advice);
        if (confirmation.IsDryRun(parsed))
            return Report(plan, "Would write ", isOnlyMissing);
        input.Position = 0;
        return Report(await PassAsync("import", reviewing: null), "", isOnlyMissing);

        async Task<ImportPass> PassAsync(string activity, ChangeReview? reviewing)
        {
            var reader = new ImportReader(await InputFile.ReadTextAsync(input, cancellationToken));
            var source = parsed.GetRequiredValue(file) is not "-" and var path ? path : "Standard input";
            var pass = new ImportPass(client, source, parsed.GetValue(overwrite), reviewing)
            {
                ChecksWrites = reviewing is not null && !confirmation.IsDryRun(parsed),
                Differing = reviewing is null && !isOnlyMissing ? new() : new(KeyNames.Few),
            };

            // The length of a pipe is known only after the first pass.
            var length = input is FileBufferingReadStream && reviewing is not null ? 0 : input.Length;
            return await TransferProgress.ShowAsync(
                activity, length, moved => pass.RunAsync(reader, first, () => moved(input.Position), cancellationToken));
        }
    }

    private static ExitCode Report(ImportPass pass, string verb, bool isOnlyMissing)
    {
        var meanwhile = isOnlyMissing ? null : pass.Differing.Sentence("Keys that somebody wrote during the import keep their value");
        string?[] notes = [.. pass.Filter.Notes, pass.Leased.Sentence(ImportPass.LeasedNote), meanwhile];
        foreach (var note in notes.OfType<string>())
            ErrorOutput.Note(note);
        var replacing = pass.Replaced > 0 ? $", replacing {pass.Replaced}" : "";
        var existing = pass.Equal + pass.Leased.Count + pass.Differing.Count is > 0 and var kept ? $", not counting {kept} that exist" : "";
        ErrorOutput.Hint($"{verb}{Plural.Of(pass.Created + pass.Replaced, "key")}{replacing}{existing}.");
        var skips = !isOnlyMissing && pass.Leased.Count + pass.Differing.Count > 0;
        return skips || pass.Filter.HasLeftOutData ? ExitCode.CompareFailed : ExitCode.Ok;
    }
}
