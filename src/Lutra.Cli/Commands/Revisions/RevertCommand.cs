using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>Puts a key or a prefix back as it was at a time or revision.</summary>
internal sealed class RevertCommand : ClientCommand
{
    private readonly KeySelection keys = new(KeyForms.KeyArgument, isRequired: true);
    private readonly MomentOption to = new("--to", $"The revision to go back to, or a time: {PointInTime.Examples}", "--to-revision");
    private readonly MomentOption until = new("--until", "Leave keys alone that were written after this [default: now]");
    private readonly Option<string?> by = new("--by")
    {
        Description = "Revert only the changes of this user, as lutra history names it",
        HelpName = "NAME",
    };

    private readonly ReversalOptions reversal = new();
    private readonly BackupSourceOptions backup = new();

    public RevertCommand()
        : base("revert", "Puts keys back as they were at an earlier time, with new writes")
    {
        keys.AddTo(this);
        Add(to);
        Add(until);
        Add(by);
        reversal.AddTo(this);
        backup.AddTo(this);
    }

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var (first, last) = (to.AsTyped(parsed).InPast(to.Name), until.AsTyped(parsed).InPast(until.Name));
        var choices = reversal.Of(parsed, keys.PrefixOf(parsed));
        if (first is { Time: null, Revision.Value: < 1 })
            throw new UsageException("Specify what to go back to, such as --to '10m ago' or --to 42. lutra undo reverts one revision.");
        keys.RefuseEmpty(parsed);
        var request = new RevertRequest(keys.Of(parsed), Revision.None)
        {
            User = parsed.GetValue(by) is not "" and var author ? author : throw new UsageException("--by needs a name."),
            DropEndedLeases = choices.DropsEndedLeases,
        };
        if (backup.IsGiven(parsed))
        {
            return await backup.RunAsync(parsed, async source =>
            {
                using var revert = await BackupRevert.OpenAsync(
                    client, source, request, first, last, token => FindWrittenTimelineAsync(parsed, token));
                var machine = MachineOf(range => revert.PastKeys(range, source.Interrupted));
                return await new RangeReversal(revert) { Machine = machine }.RunAsync(choices, writer.IsJson, source.Interrupted);
            });
        }

        try
        {
            request = request with
            {
                To = await first.ResolveAsync(client.History, default, cancellationToken),
                Until = await last.ResolveAsync(client.History, default, cancellationToken),
            };
            var machine = MachineOf(StoredMachine.KeysAt(client, request.To, cancellationToken));
            return await new RangeReversal(client.History, request) { Machine = machine }
                .RunAsync(choices, writer.IsJson, cancellationToken);
        }
        catch (LutraException early) when (early.Error == LutraError.Compacted)
        {
            throw new LutraException(early.Error, $"{early.Message} If the cluster has a backup, add --from-backup DEST.", early);
        }

        // Each command builds on all earlier ones, so a state machine cannot keep some of them.
        MachineRevert? MachineOf(KeyReader past) =>
            request.User is null && last == default ? MachineRevert.For(client, request.Range, past) : null;
    }

    private async Task<string?> FindWrittenTimelineAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        await using var reports = ReportsOf(parsed);
        try
        {
            var cluster = (await reports.ClusterAsync(EndpointsOf(parsed), cancellationToken)).Reply;
            return cluster.Members.Select(member => member.Report)
                .FirstOrDefault(report => report is { BackupWriter: true, BackupSettingsDiffer: not true })?.BackupTimeline;
        }
        catch (LutraException)
        {
            return null;
        }
    }
}
