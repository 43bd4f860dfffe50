using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;
using Lutra.Protocol.History;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>A revert of a range, to a state in the cluster's history or in a backup.</summary>
internal sealed class RangeReversal : Reversal<KeyRevert>
{
    private readonly Func<bool, CancellationToken, IAsyncEnumerable<IReadOnlyList<KeyRevert>>> pages;
    private RevertRequest request;

    public RangeReversal(ILutraHistory history, RevertRequest request) =>
        (this.request, pages) = (request, (isDryRun, cancellationToken) => PagesAsync(history, isDryRun, cancellationToken));

    public RangeReversal(BackupRevert backup) => (request, pages, IsFromBackup) = (backup.Request, backup.PagesAsync, true);

    public MachineRevert? Machine { get; init; }

    protected override ReversalWords Words { get; } = new("revert", "Reverting", "that did not exist then", "as before");

    protected override bool IsRevert => true;

    protected override string Question => $"Revert to revision {request.To}?";

    // A time such as '10m ago' would mean another revision by then.
    protected override string ResumeAdvice =>
        $"run it again with --to {request.To}{(Machine is { IsFound: true } ? "" : $" --until {request.Until}")} to resume.";

    private string ByUser => request.User is { } user ? $" by {ResultWriter.Text(user)}" : "";

    protected override IAsyncEnumerable<IReadOnlyList<KeyRevert>> PagesAsync(bool isDryRun, CancellationToken cancellationToken) =>
        Machine?.IncludeInAsync(pages(isDryRun, cancellationToken), isDryRun, cancellationToken) ?? pages(isDryRun, cancellationToken);

    protected override string AdviceFor(string machine) => machine == Machine?.Prefix
        ? $"It did not exist or was not intact at revision {request.To}. Choose another, or remove it with 'lutra del --prefix'."
        : MachineRevert.Advice(machine, request.To.Value);

    protected override KeyRevert RevertOf(KeyRevert item) => item;

    protected override JsonObject JsonOf(KeyRevert item, KeyDifference shown, bool withValues)
    {
        var json = ChangeText.Json(shown, withValues);
        json["action"] = HistoryNames.UndoActions[(int)item.Action];
        return json;
    }

    protected override string Heading(KeyRevert first) =>
        $"Revert to revision {request.To} of the changes{ByUser} up to revision {request.Until}:";

    protected override ExitCode ReportNothing(TextWriter text)
    {
        text.WriteLine($"Nothing to revert: these keys have no changes{ByUser} between revisions {request.To} and {request.Until}.");
        if (request.User is not null)
            ErrorOutput.Hint("'lutra history' shows who changed them. Changes have a user only while authentication is enabled.");
        return ExitCode.Ok;
    }

    private async IAsyncEnumerable<IReadOnlyList<KeyRevert>> PagesAsync(
        ILutraHistory history, bool isDryRun, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        string? next = null;
        do
        {
            var page = await history.RevertPageAsync(request with { DryRun = isDryRun, Page = next }, cancellationToken);

            // The writes revert no more than the plan has shown.
            (request, next) = (request with { Until = page.Revision }, page.Next);
            yield return page.Items;
        }
        while (next is not null);
    }
}
