using System.CommandLine;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Revisions;

internal readonly record struct ReversalChoices(bool IsConfirmed, bool IsDryRun, bool DropsEndedLeases, bool ShowsValues, bool Masks);

/// <summary>The options of both undo and revert.</summary>
internal sealed class ReversalOptions
{
    private readonly Confirmation confirmation = new("List what would happen to every key");
    private readonly Option<bool> dropEndedLeases = new("--drop-ended-leases")
    {
        Description = "Restore keys whose lease has ended, without a lease [default: skip them]",
    };

    private readonly ShowValuesOption showValues = new();
    private readonly BeyondFolderOption beyondFolder = new();

    public void AddTo(Command command)
    {
        confirmation.AddTo(command);
        command.Add(dropEndedLeases);
        command.Add(showValues);
        command.Add(beyondFolder);
    }

    public ReversalChoices Of(ParseResult parsed, string? prefix)
    {
        beyondFolder.Check(parsed, prefix);
        return new(
            confirmation.IsGiven(parsed), confirmation.IsDryRun(parsed), parsed.GetValue(dropEndedLeases), showValues.Of(parsed),
            showValues.Masks(parsed));
    }
}
