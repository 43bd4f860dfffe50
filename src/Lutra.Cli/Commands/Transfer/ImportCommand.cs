using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Commands.Transfer.FromEtcd;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Transfer;

/// <summary>
/// Writes the keys of a file in transactions. After an error it names the line to continue with; importing a line twice is harmless.
/// </summary>
internal sealed class ImportCommand : ClientCommand
{
    private const int BatchKeysMax = 100;
    private const int BatchBytesMax = 512 * 1024;

    private readonly Argument<string> file = new("file") { Description = "A file with JSON, such as one of \"lutra export\"; - is standard input", DefaultValueFactory = _ => "-" };
    private readonly Option<long> from = new("--from-line") { Description = "Start at this line", DefaultValueFactory = _ => 1 };

    private readonly Option<bool> onlyMissing = new("--only-missing") { Description = "Leave keys that exist as they are" };
    private readonly Confirmation confirmation = new("Count the keys that would be written", Confirmation.NeverAsks);
    private readonly FromEtcdOptions etcd = new();

    private ImportCommand()
        : base("import", "Imports keys and values from a JSON file, or copies a running etcd")
    {
        Add(file);
        Add(from);
        Add(onlyMissing);
        confirmation.AddTo(this);
        etcd.AddTo(this);
    }

    public static Command Create() => new ImportCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var path = parsed.GetRequiredValue(file);
        var (isOnlyMissing, isDryRun) = (parsed.GetValue(onlyMissing), confirmation.IsDryRun(parsed));
        if (etcd.IsAsked(parsed))
        {
            if (isOnlyMissing || isDryRun)
                throw new UsageException("--only-missing and --dry-run cannot be combined with --from-etcd.");
            if (parsed.GetResult(from) is { Implicit: false })
                ErrorOutput.Warn("--from-line is ignored, because --from-etcd reads no file.");
            return path == "-"
                ? await etcd.RunAsync(client, TimeoutOf(parsed), parsed, writer, cancellationToken)
                : throw new UsageException("Specify either a file or --from-etcd.");
        }

        var first = parsed.GetValue(from);
        if (first < 1)
            throw new UsageException($"--from-line is {first}, but must be at least 1.");
        var store = new ImportWriter(client, isOnlyMissing, isDryRun);
        try
        {
            await using var input = InputFile.Open(path);
            var reader = new ImportReader(await InputFile.ReadTextAsync(input, cancellationToken));
            await reader.SkipToAsync(first, cancellationToken);
            var count = await TransferProgress.ShowAsync("import", input.CanSeek ? input.Length : 0, async moved =>
                await new Import(store, reader, first, () => moved(input.CanSeek ? input.Position : 0)).RunAsync(cancellationToken));
            await store.Review.FinishAsync(cancellationToken);
            ErrorOutput.Hint(Summary(count, store, isOnlyMissing, isDryRun));
            if (reader.IsPartial)
                ErrorOutput.Warn("the input is a partial result (\"more\":true), so keys are missing. Export it again without a limit.");
            if (count > 0 && !isDryRun && !reader.HasValues)
                ErrorOutput.Warn("the input has no values, so all its keys are now empty. "
                    + "If you exported it with --keys-only, repeat without that option.");
            return ExitCode.Ok;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw InputFile.Unreadable(path, fault);
        }
        finally
        {
            // The batches before an error stay written.
            foreach (var note in store.Review.Notes)
                ErrorOutput.Note(note);
        }
    }

    private static string Summary(long count, ImportWriter store, bool isOnlyMissing, bool isDryRun)
    {
        var keys = Plural.Of(isOnlyMissing ? count - store.Existing : count, "key");
        var existing = isOnlyMissing ? $", not counting {store.Existing} that exist" : isDryRun ? $", of which {store.Existing} exist" : "";
        var detached = store.Detached > 0 ? $"; {store.Detached} detached from a lease" : "";
        return $"{(isDryRun ? "Would write " : "")}{keys}{existing}{detached}.";
    }

    private sealed class Import(ImportWriter store, ImportReader reader, long first, Action moved)
    {
        private readonly Dictionary<string, PutOperation> batch = new(StringComparer.Ordinal);
        private long bytes;
        private long count;

        // The first line that is not in the store yet.
        private long next = first;

        public async Task<long> RunAsync(CancellationToken cancellationToken)
        {
            try
            {
                while (await reader.ReadAsync(cancellationToken) is { } found)
                    await AddAsync(found.Put, found.Line, cancellationToken);
            }
            catch (ImportException fault)
            {
                await FlushAsync(fault.Line, cancellationToken);
                throw new LutraException(
                    LutraError.InvalidArgument,
                    $"Line {fault.Line} cannot be imported: {fault.Message}. "
                    + (count == 0
                        ? $"Nothing was imported. {FileKind.SettingsAdvice}"
                        : $"The lines before it were imported: correct it and {HowToContinue(fault.Line)}."));
            }

            await FlushAsync(next, cancellationToken);
            return count;
        }

        private string HowToContinue(long line) => reader.HasList ? "import the file again" : $"continue with --from-line {line}";

        private async Task AddAsync(PutOperation put, long line, CancellationToken cancellationToken)
        {
            // A transaction cannot put a key twice.
            var key = Convert.ToHexString(put.Key.Span);
            var size = put.Key.Length + put.Value.Length;
            if (batch.ContainsKey(key) || batch.Count == BatchKeysMax || (batch.Count > 0 && bytes + size > BatchBytesMax))
            {
                if (count == 0 && !Console.IsErrorRedirected)
                    ErrorOutput.Note("this import takes several revisions. It deletes nothing, and can be repeated if it is interrupted.");
                await FlushAsync(line, cancellationToken);
            }

            batch.Add(key, put);
            bytes += size;
        }

        /// <param name="following">The line after those that are written.</param>
        private async Task FlushAsync(long following, CancellationToken cancellationToken)
        {
            if (batch.Count == 0)
                return;
            try
            {
                await store.WriteAsync([.. batch.Values], cancellationToken);
            }
            catch (LutraException fault)
            {
                throw new LutraException(fault.Error, $"{fault.Message} The lines before {next} were imported: {HowToContinue(next)}.", fault);
            }

            count += batch.Count;
            next = following;
            batch.Clear();
            bytes = 0;
            moved();
        }
    }
}
