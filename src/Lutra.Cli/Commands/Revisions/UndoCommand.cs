using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Protocol.History;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>Reverts the changes of one revision.</summary>
internal sealed class UndoCommand : ClientCommand
{
    private readonly Argument<long> revision = new("revision") { Description = "The revision to revert, as lutra history shows it" };
    private readonly KeySelection keys = new(KeyForms.None);
    private readonly ReversalOptions reversal = new();

    public UndoCommand()
        : base("undo", "Reverts the changes of a revision with new writes")
    {
        Add(revision);
        keys.AddTo(this);
        reversal.AddTo(this);
    }

    protected override Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        keys.RefuseEmpty(parsed);
        var choices = reversal.Of(parsed, keys.PrefixOf(parsed));
        var request = new UndoRequest(new Revision(parsed.GetRequiredValue(revision)))
        {
            Range = keys.Of(parsed),
            DropEndedLeases = choices.DropsEndedLeases,
        };
        if (request.Revision.Value < 1)
            throw new UsageException($"The revision must be at least 1, not {request.Revision}.");
        return new Undo(client.History, request).RunAsync(choices, writer.IsJson, cancellationToken);
    }

    private sealed class Undo(ILutraHistory history, UndoRequest request) : Reversal<KeyUndo>
    {
        protected override ReversalWords Words { get; } = new("undo", "Undoing", "that the revision created", "as before the revision");

        protected override bool IsRevert => false;

        protected override string Question => $"Undo revision {request.Revision}?";

        protected override string ResumeAdvice => "run the same command to resume.";

        protected override async IAsyncEnumerable<IReadOnlyList<KeyUndo>> PagesAsync(
            bool isDryRun, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            string? next = null;
            do
            {
                var page = await history.UndoPageAsync(request with { DryRun = isDryRun, Page = next }, cancellationToken);
                yield return page.Items;
                next = page.Next;
            }
            while (next is not null);
        }

        protected override KeyRevert RevertOf(KeyUndo item) =>
            new(item.Change.Difference, item.Action) { StateMachine = item.StateMachine };

        protected override string AdviceFor(string machine) => MachineRevert.Advice(machine, request.Revision.Value - 1);

        protected override JsonObject JsonOf(KeyUndo item, KeyDifference shown, bool withValues)
        {
            var change = item.Change with { Previous = shown.Before, Current = shown.After ?? item.Change.Current };
            var json = ChangeText.Json(change, withValues);
            json["undo"] = HistoryNames.UndoActions[(int)item.Action];
            return json;
        }

        protected override string Heading(KeyUndo first) => $"Undo of revision {request.Revision}"
            + (first.Change.Time is null ? "" : $", written {ChangeText.TimeOf(first.Change)}")
            + (first.Change.User is null ? ":" : $" by {ChangeText.UserOf(first.Change)}:");

        protected override ExitCode ReportNothing(TextWriter text)
        {
            var within = request.Range.From.IsEmpty ? "" : " with this prefix";
            ErrorOutput.Write($"Revision {request.Revision} changed no keys{within}. Find the revision with: lutra history");
            return ExitCode.NotFound;
        }
    }
}
