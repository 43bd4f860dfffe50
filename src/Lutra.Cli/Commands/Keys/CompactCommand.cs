using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Keys;

internal sealed class CompactCommand : ClientCommand
{
    private static readonly RangeOperation Probe = new(KeyRange.Single("revision"u8.ToArray()), CountOnly: true);

    private readonly Argument<string?> revision = new("revision")
    {
        Description = "Compact up to this revision or time, which stays readable",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Confirmation confirmation = new("Print the revision", Confirmation.NeverAsks);
    private readonly Option<long?> keep = new("--keep") { Description = "Keep this many revisions before the current one instead; 0 keeps only the current values", HelpName = "NUMBER" };

    public CompactCommand()
        : base("compact", "Deletes old versions of keys")
    {
        // The name in etcdctl.
        Aliases.Add("compaction");
        Add(revision);
        Add(keep);
        confirmation.AddTo(this);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var target = (parsed.GetValue(revision), parsed.GetValue(keep)) switch
        {
            ({ } given, null) =>
                (await Moment.Parse(Name, given).InPast("The time").ResolveAsync(client.History, default, cancellationToken)).Value,
            (null, { } kept) when kept >= 0 => (await client.RangeAsync(Probe, default, cancellationToken)).Revision.Value - kept,
            (null, { }) => throw new UsageException("--keep must be at least 0."),
            _ => throw new UsageException("Specify either a revision or --keep."),
        };
        target = Math.Max(target, 0);
        try
        {
            if (confirmation.IsDryRun(parsed))
                await PreviewAsync(client, target, cancellationToken);
            else if (target > 0)
                await client.CompactAsync(new Revision(target), cancellationToken);
        }
        catch (LutraException done) when (done.Error == LutraError.Compacted && parsed.GetValue(keep) is not null)
        {
            // Fewer revisions are left than should be kept.
        }

        writer.Write(new JsonObject { [confirmation.IsDryRun(parsed) ? "would_compact" : "compacted"] = target }, $"{target}");
        return ExitCode.Ok;
    }

    private static async Task PreviewAsync(ILutraClient client, long target, CancellationToken cancellationToken)
    {
        // The read fails if the revision lies in the future or was compacted.
        await client.RangeAsync(Probe with { Revision = new Revision(target) }, default, cancellationToken);
        ErrorOutput.Hint(target > 0 ? $"Would compact up to revision {target}." : "There is nothing to compact.");
    }
}
