using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>Lists changes with their time and user, oldest first.</summary>
internal sealed class HistoryCommand : ClientCommand
{
    private const int TableRevisions = 20;

    private readonly KeySelection keys = new(KeyForms.KeyArgument);
    private readonly MomentOption from =
        new("--from", $"Begin with this revision, or after this time: {PointInTime.Examples}", "--from-revision");

    private readonly MomentOption to = new("--to", "End with this revision or time", "--to-revision");
    private readonly Option<int?> limit = new("--limit")
    {
        Description = $"Only the newest N revisions; 0: all [default: {TableRevisions} in a table without a beginning, otherwise all]",
        HelpName = "N",
    };

    private readonly Option<bool> follow = new("--follow", "-f") { Description = "Keep printing new changes until Ctrl+C" };
    private readonly PatchOption patch = new();
    private readonly LocalOption local = new();
    private readonly Option<bool> leases = new("--leases") { Description = "Add the lease as a column to plain output" };
    private readonly BackupSourceOptions backup = new();

    public HistoryCommand()
        : base("history", "Shows who changed keys, and when")
    {
        keys.AddTo(this);
        Add(from);
        Add(to);
        Add(limit);
        Add(follow);
        Add(patch);
        Add(local);
        Add(leases);
        backup.AddTo(this);
    }

    protected override Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        writer = patch.WriterOf(parsed, writer);
        var revisions = parsed.GetValue(limit) ?? (writer.IsTable && !from.IsGiven(parsed) ? TableRevisions : 0);
        if (revisions < 0)
            throw new UsageException($"--limit must not be negative, but is {revisions}.");
        if (parsed.GetValue(follow) && (to.IsGiven(parsed) || parsed.GetValue(local)))
            throw new UsageException("--follow cannot be combined with --to or --local.");
        if (backup.IsGiven(parsed) && (parsed.GetValue(follow) || parsed.GetValue(local)))
            throw new UsageException("--from-backup cannot be combined with --follow or --local.");
        if (keys.KeyOf(parsed) is ['-', >= '1' and <= '9', ..] count)
            ErrorOutput.Note($"{count} is taken for a key. For the newest revisions, use --limit N.");
        var (range, first, last) = (keys.Of(parsed), from.Of(parsed), to.Of(parsed));

        // The first change is shown with the version before it.
        var earliest = first with { Revision = new Revision(Math.Max(first.Revision.Value - 1, 0)) };
        return backup.ReadAsync(
            parsed, client, earliest, last, (history, stop) => ShowAsync(history, parsed, writer, (range, first, last, revisions), stop),
            cancellationToken);
    }

    private async Task<ExitCode> ShowAsync(
        ILutraHistory history, ParseResult parsed, ResultWriter writer, (KeyRange Keys, Moment From, Moment To, int Revisions) asked,
        CancellationToken cancellationToken)
    {
        var revisions = asked.Revisions;
        var options = local.Of(parsed);
        var query = new HistoryQuery(asked.Keys)
        {
            From = await FirstRevisionAsync(history, asked.From, options, cancellationToken),
            To = await asked.To.ResolveAsync(history, options, cancellationToken),
        };
        if (asked.From.Time is null && query.To != Revision.None && query.From > query.To)
            throw new LutraException(LutraError.InvalidArgument, $"The first revision, {query.From}, is after the last, {query.To}.");
        if (revisions > 0 && await NewestAsync(history, query, revisions, options, cancellationToken) is { } newest)
        {
            query = newest;
            if (parsed.GetValue(limit) is null)
                ErrorOutput.Hint($"Showing the newest {revisions} revisions; --limit 0 shows all.");
        }

        var view = patch.ViewOf(parsed, lines: 10, keysInDetail: asked.Keys.IsSingleKey ? int.MaxValue : 0);
        var printer = new ChangePrinter(writer, parsed.GetValue(leases), view);
        var last = await PrintAsync(history, query, printer, options, cancellationToken);
        if (query.From == Revision.None && last.CompactRevision != Revision.None)
            ErrorOutput.Note($"The history before revision {last.CompactRevision} has been compacted.");
        if (parsed.GetValue(follow))
            await FollowAsync(history.FollowAsync(query.Range, last.Revision.Next, cancellationToken), printer);
        else if (printer.Revision == Revision.None && writer.IsTable)
            ErrorOutput.Hint("No changes.");
        return ExitCode.Ok;
    }

    /// <summary>Narrows the query to its newest revisions with changes; null if it has no more than that.</summary>
    private static async Task<HistoryQuery?> NewestAsync(ILutraHistory history, HistoryQuery query, int count, ReadOptions options, CancellationToken cancellationToken)
    {
        var (last, oldest) = (Revision.None, Revision.None);
        for (var back = query with { Descending = true }; ;)
        {
            var page = await history.ReadPageAsync(back, options, cancellationToken);
            last = last == Revision.None ? page.Revision : last;
            foreach (var revision in page.Items.Select(static change => change.Revision).Distinct())
            {
                if (count-- == 0)
                    return query with { From = oldest, To = last };
                oldest = revision;
            }

            if (page.Next is null || (!page.Items.IsEmpty && oldest <= page.CompactRevision))
                return null;

            // Skips the rest of a revision, which may have millions of keys.
            back = page.Items.IsEmpty ? back with { Page = page.Next } : back with { To = new Revision(oldest.Value - 1), Page = null };
        }
    }

    /// <returns>The last page.</returns>
    private static async Task<HistoryPage<KeyChange>> PrintAsync(
        ILutraHistory history, HistoryQuery query, ChangePrinter printer, ReadOptions options, CancellationToken cancellationToken)
    {
        while (true)
        {
            var page = await history.ReadPageAsync(query, options, cancellationToken);
            printer.Write(page.Items);
            if (page.Next is null)
            {
                printer.EndRevision();
                return page;
            }

            query = query with { Page = page.Next };
            if (!printer.HasCountedEnough)
                continue;
            printer.EndRevision(isWhole: false);
            query = query with { From = printer.Revision.Next, To = page.Revision, Page = null };
        }
    }

    private static async Task FollowAsync(IAsyncEnumerable<HistoryPage<KeyChange>> pages, ChangePrinter printer)
    {
        await foreach (var page in pages)
        {
            printer.Write(page.Items);
            if (page.Next is null)
                printer.EndRevision();
        }
    }

    private static async Task<Revision> FirstRevisionAsync(
        ILutraHistory history, Moment from, ReadOptions options, CancellationToken cancellationToken)
    {
        try
        {
            return await from.FirstChangeAsync(history, options, cancellationToken);
        }
        catch (LutraException early) when (early.Error == LutraError.Compacted)
        {
            ErrorOutput.Note(early.Message);
            return Revision.None;
        }
    }
}
