using System.CommandLine;
using Lutra.Cli.Output;

namespace Lutra.Cli.Documents;

/// <summary>The options of a command that makes the store match a file.</summary>
/// <param name="pruning">Describes <c>--prune</c>.</param>
internal sealed class ApplyOptions(string pruning)
{
    private readonly Option<bool> prune = new("--prune") { Description = pruning };
    private readonly Option<bool> dryRun = new("--dry-run") { Description = "Show the whole difference, and change nothing" };
    private readonly Option<bool> yes = new("--yes", "-y") { Description = "Do not ask for confirmation" };

    public void AddTo(Command command)
    {
        command.Add(prune);
        command.Add(dryRun);
        command.Add(yes);
    }

    public bool Prunes(ParseResult parsed) => parsed.GetValue(prune);

    public bool IsDryRun(ParseResult parsed) => parsed.GetValue(dryRun);

    public async Task<bool> ConfirmAsync(ParseResult parsed, int changes, CancellationToken cancellationToken) =>
        parsed.GetValue(yes) || await Confirmation.AskAsync($"Apply {Plural.Of(changes, "change")}?", cancellationToken);
}
