using System.CommandLine;
using Lutra.Abstractions.Text;
using Lutra.Cli.Client;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Diffs;
using Lutra.Settings.Documents;
using Lutra.Settings.Review;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>Lists the keys that differ between two times or revisions, between two folders, or between a folder and a file.</summary>
internal sealed class DiffCommand : ClientCommand
{
    private readonly KeySelection keys = new(KeyForms.KeyArgument);
    private readonly Argument<string?> other = new("other")
    {
        Description = "Compare with this key instead of the past. Names that end with / or : are folders",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly MomentOption from =
        new("--from", $"Compare the store as of this revision or time: {PointInTime.Examples}", "--from-revision");

    private readonly MomentOption to = new("--to", "With the store as of this revision or time [default: now]", "--to-revision");
    private readonly PatchOption patch = new();
    private readonly LocalOption local = new();
    private readonly Option<bool> leases = new("--leases") { Description = "Add the leases before and after as columns to plain output" };
    private readonly ShowValuesOption showValues = new() { Description = "With a file: include values [default: only on a terminal]" };
    private readonly BackupSourceOptions backup = new();

    public DiffCommand()
        : base("diff", "Compares two points in time, two keys or folders, or a file with a prefix")
    {
        keys.AddTo(this);
        Add(other);
        Add(from);
        Add(to);
        Add(patch);
        Add(local);
        Add(leases);
        Add(showValues);
        backup.AddTo(this);
    }

    protected override Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        writer = patch.WriterOf(parsed, writer);
        var mayNameFile = parsed.GetValue(other) is null && !from.IsGiven(parsed) && !backup.IsGiven(parsed);
        if (mayNameFile && keys.PrefixOf(parsed) is { } prefix && keys.KeyOf(parsed) is { } file && File.Exists(file))
            return CompareFileAsync(client, parsed, writer, file, prefix, cancellationToken);
        if (parsed.GetResult(showValues) is { Implicit: false })
            throw new UsageException("--show-values is only for a file. Other differences always have their values.");
        if (PairOf(parsed) is { } names)
            return CompareAsync(client, parsed, writer, names, cancellationToken);
        if (!from.IsGiven(parsed))
            throw new UsageException("Specify what to compare with, such as --from '10m ago' or --from 42.");
        if (backup.IsGiven(parsed) && parsed.GetValue(local))
            throw new UsageException("--from-backup cannot be combined with --local.");
        var options = local.Of(parsed);
        var (range, first, last) = (keys.Of(parsed), from.Of(parsed), to.Of(parsed));
        return backup.ReadAsync(parsed, client, first, last, PrintAsync, cancellationToken);

        async Task<ExitCode> PrintAsync(ILutraHistory history, CancellationToken stop)
        {
            var query = new DiffQuery(range, await first.ResolveAsync(history, options, stop))
            {
                To = await last.ResolveAsync(history, options, stop),
            };
            var view = ViewOf(parsed, range);
            var count = 0L;
            do
            {
                var page = await history.DiffPageAsync(query, options, stop);
                Write(page.Items, parsed, writer, view);
                count += page.Items.Length;
                query = query with { To = page.Revision, Page = page.Next };
            }
            while (query.Page is not null);

            if (writer.IsTable)
                ErrorOutput.Hint($"{Plural.Of(count, "key differs", "keys differ")} between revisions {query.From} and {query.To}.");
            return ExitCode.Ok;
        }
    }

    private KeyPair? PairOf(ParseResult parsed) => (keys.PrefixOf(parsed), keys.KeyOf(parsed), parsed.GetValue(other)) switch
    {
        (null, { } first, { } second) => KeyPair.Of(first, second),
        ({ } first, { } second, null) when !from.IsGiven(parsed) => KeyPair.Of(first, second, isPrefix: true),
        (_, _, null) => null,
        _ => throw new UsageException("Only two keys or folders can be compared."),
    };

    /// <summary>Shows what <c>apply</c> would change.</summary>
    private async Task<ExitCode> CompareFileAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, string file, string prefix, CancellationToken cancellationToken)
    {
        var document = await DocumentFile.ReadAsync(file, format: null, cancellationToken);
        var options = local.Of(parsed);
        var at = await to.Of(parsed).ResolveAsync(client.History, options, cancellationToken);
        var stored = await StoredSettings.ReadAsync(client, prefix, options, at, cancellationToken, document);
        var plan = new SettingsPlan(stored, document, prunes: false, YamlSyntax.FindFault);
        if (!showValues.Of(parsed) && !parsed.GetValue(patch))
            plan.Changes.ToList().ForEach(each => Console.Out.WriteLine(WithoutValues(each)));
        else if (showValues.Masks(parsed) && !writer.IsTable)
            Write([.. plan.Changes.Select(each => DiffView.Masked(each, NameOf(each)))], parsed, writer, view: null);
        else
            Write(plan.Changes, parsed, writer, showValues.Masks(parsed) ? ViewOf(parsed, stored.Range) : DiffView.Whole());
        if (stored.AllKeys.IsEmpty)
            ErrorOutput.Note($"No key begins with {ShellWord.Quote(stored.Prefix)}.");
        if (document.Settings.Count == 0)
            ErrorOutput.Note($"{FileNames.Show(file)} has no settings.");
        foreach (var mistake in plan.Review.Mistakes)
            ErrorOutput.Note($"lutra apply would refuse this ({MistakeNames.Of(mistake.Kind)}). {mistake.Text}");
        if (writer.IsTable)
            ErrorOutput.Hint($"lutra apply would change {Plural.Of(plan.Changes.Count, "key")}; {plan.Kept.Count} not in the file.");
        return ExitCode.Ok;

        string WithoutValues(KeyDifference change) => writer.IsJson
            ? ChangeText.Json(change, withValues: false).ToJsonString()
            : $"{ResultWriter.TypeOf(change)}\t{ResultWriter.Text(change.Key.Span)}";

        string NameOf(KeyDifference change) => SecretMask.NameWithin(stored.Prefix, (change.After ?? change.Before)!.KeyText());
    }

    private async Task<ExitCode> CompareAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, KeyPair names, CancellationToken cancellationToken)
    {
        if (from.IsGiven(parsed) || backup.IsGiven(parsed))
            throw new UsageException("Two keys or folders cannot be combined with --from or --from-backup. For the past, use --to.");
        var options = local.Of(parsed);
        var at = await to.Of(parsed).ResolveAsync(client.History, options, cancellationToken);
        var left = names.RangeOf(names.From);
        var view = ViewOf(parsed, left);
        var compared = 0L;
        var differing = 0L;
        var hasLeft = false;
        var hasRight = false;
        await foreach (var pair in PrefixComparison.PairsAsync(client, left, names.RangeOf(names.To), options, at, cancellationToken))
        {
            if (!names.IsPrefix && (pair.Before is null || pair.After is null))
                throw Missing(pair.Before is null ? names.From : names.To);
            compared++;
            hasLeft |= pair.Before is not null;
            hasRight |= pair.After is not null;
            if (!PrefixComparison.Differs(pair))
                continue;
            differing++;
            var key = ResultWriter.Text(pair.Key.Span);
            if (!writer.IsTable)
                Console.Out.WriteLine(Line(pair, parsed, writer));
            else if (pair is { Before: { } first, After: not null })
                WriteRow($"differ  {ResultWriter.Text(first.Key.Span)}  {key}", pair, view);
            else
                WriteRow($"only    {key}", pair, view);
        }

        if (compared == 0)
            throw Missing(names.From);
        if (!hasLeft || !hasRight)
            ErrorOutput.Note(names.DescribeMissing(hasLeft ? names.To : names.From));
        if (writer.IsTable)
            ErrorOutput.Hint($"{Plural.Of(differing, "key differs", "keys differ")}; {compared - differing} equal.");
        return ExitCode.Ok;

        LutraException Missing(string name) => new(
            LutraError.KeyNotFound,
            Moment.Lookalike().IsMatch(name)
                ? $"There is no key {ShellWord.Quote(name)}. For times or revisions, use --from and --to."
                : File.Exists(name) ? $"There is no key {ShellWord.Quote(name)}. For a settings file, use: lutra diff FILE --prefix PREFIX"
                : names.DescribeMissing(name));
    }

    private DiffView? ViewOf(ParseResult parsed, KeyRange range) => patch.ViewOf(parsed, range.IsSingleKey ? 200 : 20, DiffView.ListedKeys);

    private void Write(IReadOnlyList<KeyDifference> differences, ParseResult parsed, ResultWriter writer, DiffView? view)
    {
        if (writer.IsTable)
        {
            foreach (var each in differences)
                WriteRow($"{ResultWriter.TypeOf(each)}  {ResultWriter.Text(each.Key.Span)}", each, view);
        }
        else if (differences.Count > 0)
        {
            Console.Out.WriteLine(string.Join(Environment.NewLine, differences.Select(each => Line(each, parsed, writer))));
        }
    }

    private string Line(KeyDifference difference, ParseResult parsed, ResultWriter writer)
    {
        if (writer.IsJson)
            return ChangeText.Json(difference).ToJsonString();
        var (before, after) = difference;
        var key = ResultWriter.Text(difference.Key.Span);
        var columns = parsed.GetValue(leases) ? ChangeText.LeaseColumn(before) + ChangeText.LeaseColumn(after) : "";
        return $"{ResultWriter.TypeOf(difference)}\t{key}\t{ChangeText.Whole(before)}\t{ChangeText.Whole(after)}{columns}";
    }

    private static void WriteRow(string heading, KeyDifference difference, DiffView? view)
    {
        var (before, after) = difference;
        var lease = before is not null && after is not null && before.Lease != after.Lease
            ? $"  (lease {before.Lease} -> {after.Lease})"
            : ChangeText.LeaseNote(after ?? before);
        if (view?.TryWrite(heading + lease, before, after) is true)
            return;
        var values = new[] { before, after }.OfType<KeyValue>().Select(each => ChangeText.Short(each) + ChangeText.LeaseNote(each));
        Console.Out.WriteLine($"{heading}  {string.Join(" -> ", values)}");
    }
}
