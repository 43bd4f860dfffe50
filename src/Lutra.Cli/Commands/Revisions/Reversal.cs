using System.Text.Json.Nodes;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>What an undo and a revert share: a dry run that is shown, the confirmation, and a second pass that writes.</summary>
/// <typeparam name="T">What happens to one key.</typeparam>
internal abstract class Reversal<T>
{
    // Of each action.
    private const int KeysShown = 10;
    private const int KeysPerReport = 250_000;

    protected abstract ReversalWords Words { get; }

    protected abstract bool IsRevert { get; }

    protected bool IsFromBackup { get; init; }

    protected abstract string Question { get; }

    /// <summary>A sentence that says how to go on after an interruption.</summary>
    protected abstract string ResumeAdvice { get; }

    public async Task<ExitCode> RunAsync(ReversalChoices choices, bool isJson, CancellationToken cancellationToken)
    {
        // Standard output has only JSON, if that was asked for.
        var text = isJson ? Console.Error : Console.Out;
        var plan = await PlanAsync(text, choices, isJson, cancellationToken);
        if (plan.Keys == 0)
            return ReportNothing(text);
        var endsWithPlan = choices.IsDryRun || plan.Writes == 0;
        var summary = endsWithPlan || !choices.IsConfirmed ? plan.Summary(Words, AdviceFor, isDone: false) : [];
        foreach (var line in summary.Concat(WarningsOf(plan)))
            await text.WriteLineAsync(line, CancellationToken.None);
        if (endsWithPlan)
            return plan.ExitCode;
        if (!choices.IsConfirmed && !await Confirmation.AskAsync(Question, cancellationToken))
            return ExitCode.Error;
        var done = await WriteAsync(plan.Keys, isJson, choices, cancellationToken);
        foreach (var line in done.Summary(Words, AdviceFor, isDone: true))
            await text.WriteLineAsync(line, CancellationToken.None);
        return done.ExitCode;
    }

    protected abstract IAsyncEnumerable<IReadOnlyList<T>> PagesAsync(bool isDryRun, CancellationToken cancellationToken);

    protected abstract KeyRevert RevertOf(T item);

    /// <param name="shown">Its versions, with the values to print.</param>
    protected abstract JsonObject JsonOf(T item, KeyDifference shown, bool withValues);

    protected abstract string Heading(T first);

    /// <summary>What to do about a state machine that is left out, by its prefix.</summary>
    protected abstract string AdviceFor(string machine);

    /// <summary>Called if the plan has no key.</summary>
    protected abstract ExitCode ReportNothing(TextWriter text);

    private async Task<RevertTally> PlanAsync(TextWriter text, ReversalChoices choices, bool isJson, CancellationToken cancellationToken)
    {
        var (plan, shown) = (new RevertTally(IsRevert), 0L);
        var view = choices.ShowsValues ? DiffView.ForPreview(text, choices.IsDryRun) : null;
        await RunPassAsync(isDryRun: true, plan, item =>
        {
            if (plan.Keys == 1)
                text.WriteLine(Heading(item));
            var revert = RevertOf(item);
            if (choices.IsDryRun || plan.CountLike(revert) <= KeysShown)
            {
                shown++;
                var name = choices.Masks ? (revert.Difference.After ?? revert.Difference.Before)?.KeyText() : null;
                if (choices.IsDryRun && isJson)
                    Console.Out.WriteLine(JsonLine(item, choices));
                else if (!TryWriteDiff(view, plan, revert, name))
                    text.WriteLine(plan.Line(revert, choices.ShowsValues, name));
            }
            else if (plan.Keys % KeysPerReport == 0)
            {
                ErrorOutput.Hint($"Checked {plan.Keys} keys ...");
            }
        }, cancellationToken);

        if (plan.Keys > shown)
            await text.WriteLineAsync($"  ... and {Plural.Of(plan.Keys - shown, "more key")}; --dry-run lists all", CancellationToken.None);
        return plan;
    }

    // A reversal leads from the later version to the earlier one.
    private static bool TryWriteDiff(DiffView? view, RevertTally plan, KeyRevert revert, string? maskedName) =>
        view is not null && revert is { Action: UndoAction.Restore or UndoAction.RestoreWithoutLease, StateMachine: null }
        && view.TryWrite(plan.Line(revert, showsValue: false, maskedName), maskedName, revert.Difference.After, revert.Difference.Before);

    private string JsonLine(T item, ReversalChoices choices)
    {
        var difference = RevertOf(item).Difference;
        var names = choices is { Masks: true, ShowsValues: true } ? (difference.After ?? difference.Before)?.KeyText() : null;
        var json = JsonOf(item, DiffView.Masked(difference, names), choices.ShowsValues);
        if (RevertOf(item).StateMachine is { } machine)
            json["state_machine"] = machine;
        return json.ToJsonString();
    }

    private IEnumerable<string> WarningsOf(RevertTally plan)
    {
        if (plan.LeaseWarning is { } warning)
            yield return warning;
        if (plan.Writes > 0 && !plan.IsAtomic)
        {
            yield return "This is too large for one transaction, so clients will see it happen in batches. "
                + $"If it is interrupted, {ResumeAdvice}";
        }
    }

    private async Task<RevertTally> WriteAsync(long keys, bool isJson, ReversalChoices choices, CancellationToken cancellationToken)
    {
        var done = new RevertTally(IsRevert);
        try
        {
            return await TransferProgress.ShowAsync(Words.Activity, keys, async moved =>
            {
                await RunPassAsync(isDryRun: false, done, item =>
                {
                    if (isJson)
                        Console.Out.WriteLine(JsonLine(item, choices));
                    moved(done.Keys);
                }, cancellationToken);
                return done;
            }, log: keys > KeysPerReport ? ErrorOutput.Hint : null);
        }
        catch (Exception stopped) when (stopped is LutraException or OperationCanceledException)
        {
            var (error, reason) = stopped is LutraException known
                ? (known.Error, known.Message)
                : (LutraError.OutcomeUnknown, "Interrupted.");
            var advice = error switch
            {
                LutraError.Compacted when !IsFromBackup => "The others can be restored from a backup, with 'lutra revert --from-backup'.",
                LutraError.NoSpace when IsFromBackup =>
                    "A revert from a backup needs room like any write, but no history in the cluster, so you may compact. "
                    + $"Without --from-backup, it can write in a full store. To go on, {ResumeAdvice}",
                _ => char.ToUpperInvariant(ResumeAdvice[0]) + ResumeAdvice[1..],
            };
            throw new LutraException(
                error, $"{reason} The {Words.Noun} stopped after {done.Keys} of {Plural.Of(keys, "key")}. {advice}", stopped);
        }
    }

    private async Task RunPassAsync(bool isDryRun, RevertTally tally, Action<T> counted, CancellationToken cancellationToken)
    {
        await foreach (var page in PagesAsync(isDryRun, cancellationToken))
        {
            tally.Pages += Math.Min(page.Count, 1);
            foreach (var item in page)
            {
                tally.Add(RevertOf(item));
                counted(item);
            }
        }
    }
}

/// <summary>The words in which an undo and a revert differ.</summary>
/// <param name="Activity">Labels the progress.</param>
/// <param name="Created">Describes the keys that are deleted.</param>
/// <param name="Unchanged">Describes the keys that need no write.</param>
internal sealed record ReversalWords(string Noun, string Activity, string Created, string Unchanged);
