using System.CommandLine;
using Lutra.Cli.Documents;

namespace Lutra.Cli.Revisions;

internal readonly record struct ReversalChoices(bool IsConfirmed, bool IsDryRun, bool DropsEndedLeases, bool ShowsValues);

/// <summary>The options of both undo and revert.</summary>
internal sealed class ReversalOptions
{
    private readonly Option<bool> yes = new("--yes", "-y") { Description = "Do not ask for confirmation" };
    private readonly Option<bool> dryRun = new("--dry-run") { Description = "List what would happen to every key, and change nothing" };
    private readonly Option<bool> dropEndedLeases = new("--drop-ended-leases")
    {
        Description = "Restore keys whose lease has ended, without a lease [default: skip them]",
    };

    private readonly ShowValuesOption showValues = new();

    public void AddTo(Command command)
    {
        command.Add(yes);
        command.Add(dryRun);
        command.Add(dropEndedLeases);
        command.Add(showValues);
    }

    public ReversalChoices Of(ParseResult parsed) =>
        new(parsed.GetValue(yes), parsed.GetValue(dryRun), parsed.GetValue(dropEndedLeases), showValues.Of(parsed));
}
