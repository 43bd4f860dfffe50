using Lutra.Cli.Input;
using Lutra.Recipes.History;
using Lutra.Settings.Copies;
using Lutra.Settings.Documents;
using Lutra.Settings.Review;

namespace Lutra.Cli.Commands.Transfer;

/// <summary>One reading of an import's file. It compares the keys with the store in batches, and reviews or writes them.</summary>
/// <param name="overwrites">Whether it replaces the keys whose value or expiry differs.</param>
/// <param name="review">Null: it writes.</param>
internal sealed class ImportPass(ILutraClient client, string source, bool overwrites, ChangeReview? review)
{
    public const string LeasedNote = "Keys with a lease keep their owner's value and expiry";

    private const int UndecidedMax = 100_000;
    private const int SmallBatchKeys = 100;
    private const int LargeBatchKeys = 1000;
    private const int BatchBytesMax = 512 * 1024;
    private const int AttemptsMax = 10;

    private readonly Dictionary<string, ImportLine> batch = new(StringComparer.Ordinal);

    // The revisions of its own writes. Of a key that the file has twice, the last line counts.
    private readonly HashSet<Revision> written = [];

    // The keys that differ, unless a later line equals the stored key.
    private readonly Dictionary<string, Outcome> undecided = new(StringComparer.Ordinal);
    private long batchBytes;
    private ImportLine? largest;

    // A large batch saves round trips, but is only for new keys that do not expire. Stored values may be large or busy, and a lease could
    // end while the batch is being sent.
    private bool expectsNewKeys;

    private enum Outcome
    {
        Created,
        Replaced,
        Equal,
        Leased,
        Differing,
    }

    /// <summary>Whether it asks the store if it would accept the writes. A dry run needs no permission for that.</summary>
    public bool ChecksWrites { get; init; }

    public ImportFilter Filter { get; } = new();

    public long Created { get; private set; }

    public long Replaced { get; private set; }

    public long Equal { get; private set; }

    /// <summary>The stored keys that keep another value or expiry, because they have a lease.</summary>
    public KeyNames Leased { get; } = new();

    /// <summary>The stored keys that keep another value or expiry, because it does not overwrite.</summary>
    public KeyNames Differing { get; init; } = new();

    /// <param name="first">The line to begin with.</param>
    /// <param name="moved">Called after each batch.</param>
    public async Task<ImportPass> RunAsync(ImportReader reader, long first, Action moved, CancellationToken cancellationToken)
    {
        // The first line that is not in the store yet.
        var next = first;
        try
        {
            await reader.SkipToAsync(first, cancellationToken);
            while (await reader.ReadAsync(cancellationToken) is { } line)
            {
                if (!Filter.Takes(line))
                    continue;

                // A transaction cannot put a key twice. It has each key in a compare too.
                var (name, size) = (Convert.ToHexString(line.Put.Key.Span), (2 * line.Put.Key.Length) + line.Put.Value.Length);
                var keysMax = expectsNewKeys ? LargeBatchKeys : SmallBatchKeys;
                if (batch.ContainsKey(name) || batch.Count == keysMax || batchBytes + size > BatchBytesMax)
                {
                    await FlushAsync(cancellationToken);
                    next = line.Line;
                    moved();
                }

                batch.Add(name, line);
                batchBytes += size;
            }

            await FlushAsync(cancellationToken);
            if (ChecksWrites && largest is not null)
                await CheckSizeAsync(largest, cancellationToken);
            foreach (var (name, outcome) in undecided)
                (outcome == Outcome.Leased ? Leased : Differing).Add(Convert.FromHexString(name));
            return this;
        }
        catch (ImportException fault)
        {
            var advice = Created + Replaced + Equal + batch.Count == 0 ? $" {FileKind.SettingsAdvice}" : "";
            throw new LutraException(
                LutraError.InvalidArgument,
                $"{source}: Line {fault.Line} cannot be imported: {fault.Message}. {Progress()}{advice}",
                fault);
        }
        catch (LutraException fault)
        {
            throw new LutraException(fault.Error, $"{fault.Message} {Progress()}", fault);
        }

        string Progress() => review is not null ? "Nothing was imported."
            : $"The lines before {next} were imported: {(reader.HasList ? "import the file again" : $"continue with --from-line {next}")}.";
    }

    private static long SizeOf(ImportLine? line) => line is null ? 0 : line.Put.Key.Length + line.Put.Value.Length;

    private async Task CheckSizeAsync(ImportLine line, CancellationToken cancellationToken)
    {
        try
        {
            await ImportedKey.CheckSizeAsync(client, line.Put, cancellationToken);
        }
        catch (LutraException refused) when (refused.Error == LutraError.TooLarge)
        {
            throw new ImportException(line.Line, refused.Message.TrimEnd('.'));
        }
    }

    private async Task FlushAsync(CancellationToken cancellationToken)
    {
        ImportLine[] lines = [.. batch.Values];
        if (lines.Length <= SmallBatchKeys || !await TryFlushLargeAsync(lines, cancellationToken))
        {
            foreach (var some in lines.Chunk(SmallBatchKeys))
                await FlushSmallAsync(some, cancellationToken);
        }

        batch.Clear();
        batchBytes = 0;
    }

    private async Task<bool> TryFlushLargeAsync(ImportLine[] lines, CancellationToken cancellationToken)
    {
        try
        {
            return !lines.Any(line => line.TtlSeconds > 0) && await TryFlushAsync(lines, cancellationToken);
        }
        catch (LutraException refused) when (refused.Error == LutraError.TooLarge)
        {
            return false; // The server has lower limits than the default.
        }
    }

    private async Task FlushSmallAsync(ImportLine[] lines, CancellationToken cancellationToken)
    {
        try
        {
            for (var attempts = 1; !await TryFlushAsync(lines, cancellationToken); attempts++)
            {
                if (attempts == AttemptsMax)
                    throw new LutraException(LutraError.Overloaded, "Others keep changing the keys that are being imported.");
            }
        }
        catch (LutraException refused) when (refused.Error == LutraError.TooLarge && lines.Length > 1)
        {
            await FlushSmallAsync(lines[..(lines.Length / 2)], cancellationToken);
            await FlushSmallAsync(lines[(lines.Length / 2)..], cancellationToken);
        }
    }

    /// <returns>False if somebody has changed one of the keys since it was read, or if a key of a large batch exists.</returns>
    private async Task<bool> TryFlushAsync(ImportLine[] lines, CancellationToken cancellationToken)
    {
        var (reader, isLarge) = (new RevertWriter(client, dropsEndedLeases: false), lines.Length > SmallBatchKeys);
        var reads = lines.Select(line => line.Put.Key).Chunk(SmallBatchKeys)
            .Select(keys => reader.ReadBatchAsync(keys, Revision.None, keysOnly: isLarge, cancellationToken));
        KeyValue?[] stored = [.. (await Task.WhenAll(reads)).SelectMany(found => found)];
        expectsNewKeys = stored.All(old => old is null);
        if (isLarge && !expectsNewKeys)
            return false;
        var outcomes = await Task.WhenAll(lines.Zip(stored, (line, old) => OutcomeOfAsync(line, old, cancellationToken)));
        List<(ImportLine Line, KeyValue? Old, Outcome Outcome)> steps = [.. lines.Zip(stored, outcomes)];
        ImportedKey[] writes =
        [
            .. steps.Where(step => step.Outcome is Outcome.Created or Outcome.Replaced)
                .Select(step => ImportedKey.Of(step.Line, step.Old?.ModRevision.Value ?? 0)),
        ];
        if (ChecksWrites && writes.Length > 0)
            await ImportedKey.CheckPermissionsAsync(client, writes, cancellationToken);
        if (review is null && writes.Length > 0)
        {
            if (await ImportedKey.TryWriteAsync(client, writes, cancellationToken) is not { } revision)
                return false;
            written.Add(revision);
        }

        steps.ForEach(step => Count(step.Line, step.Old, step.Outcome));
        return true;
    }

    private async Task<Outcome> OutcomeOfAsync(ImportLine line, KeyValue? stored, CancellationToken cancellationToken)
    {
        if (stored is null)
            return Outcome.Created;
        if (stored.Value.Span.SequenceEqual(line.Put.Value.Span)
            && (line.TtlSeconds ?? 0) == await Exporter.FindTtlSecondsAsync(client, stored.Lease, cancellationToken))
            return Outcome.Equal;
        return written.Contains(stored.ModRevision) ? Outcome.Replaced
            : stored.Lease != 0 ? Outcome.Leased
            : overwrites ? Outcome.Replaced
            : Outcome.Differing;
    }

    private void Count(ImportLine line, KeyValue? stored, Outcome outcome)
    {
        if (outcome == Outcome.Replaced)
            review?.AddReplacement(stored!, line.Put.Value, line.Line);
        if (outcome is Outcome.Created or Outcome.Replaced && SizeOf(line) > SizeOf(largest))
            largest = line;
        var name = Convert.ToHexString(line.Put.Key.Span);
        undecided.Remove(name);
        if (outcome == Outcome.Created)
            Created++;
        else if (outcome == Outcome.Replaced)
            Replaced++;
        else if (outcome == Outcome.Equal)
            Equal++;
        else if (undecided.Count < UndecidedMax)
            undecided.Add(name, outcome);
        else
            (outcome == Outcome.Leased ? Leased : Differing).Add(line.Put.Key.Span);
    }
}
