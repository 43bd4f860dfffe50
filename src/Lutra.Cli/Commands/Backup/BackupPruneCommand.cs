using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Commands.Snapshots;
using Lutra.Cli.Output;
using Lutra.Node.Backup.Tools;

namespace Lutra.Cli.Commands.Backup;

internal sealed class BackupPruneCommand : ArchiveCommand
{
    private readonly RetentionOption retention = new("How much to keep before the end of the timeline");
    private readonly Confirmation confirmation = new("Show the plan", "Delete, after reading back the oldest base copy that is kept");

    public BackupPruneCommand()
        : base("prune", "Shows what a retention would delete from a timeline. Deletes it only with --yes")
    {
        retention.AddTo(this);
        confirmation.AddTo(this);
    }

    protected override ExitCode RunOnBackup(ParseResult parsed, ResultWriter writer)
    {
        var (period, deletes) = (retention.Of(parsed), confirmation.IsGiven(parsed));
        var result = With(parsed, tools => tools.Prune(TimelineOf(parsed), period, deletes));
        if (writer.IsJson)
            ResultWriter.Json(Json(result, deletes));
        else
            Describe(result, deletes);
        return ExitCode.Ok;
    }

    private static void Describe(PruneResult result, bool isDeleted)
    {
        if (result.Objects == 0)
        {
            Console.Out.WriteLine($"Nothing in timeline {result.Timeline} has expired.");
            return;
        }

        var amount = $"{Plural.Of(result.Objects, "object")} ({SnapshotFile.Size(result.SizeBytes)})";
        Console.Out.WriteLine($"{(isDeleted ? "Deleted" : "Would delete")} {amount} of timeline {result.Timeline}.");
        foreach (var copy in result.Expiry.Bases)
            Console.Out.WriteLine($"  the base copy of {copy.Point}, and its log");
        foreach (var earlier in result.Expiry.EarlierKeys)
            Console.Out.WriteLine($"  the timeline {earlier}, which had an earlier key");
        if (result.Expiry.Oldest is { } oldest)
            Console.Out.WriteLine($"The oldest point that can be restored {(isDeleted ? "is" : "would be")} {oldest.Point}.");
        if (!isDeleted)
            ErrorOutput.Hint("Nothing was deleted. Add --yes to delete.");
    }

    private static JsonObject Json(PruneResult result, bool isDeleted) => new()
    {
        ["timeline"] = result.Timeline.ToString(),
        ["deleted"] = isDeleted,
        ["objects"] = result.Objects,
        ["bytes"] = result.SizeBytes,
        ["base_copies"] = new JsonArray([.. result.Expiry.Bases.Select(copy => Json(copy.Point))]),
        ["earlier_timelines"] = new JsonArray([.. result.Expiry.EarlierKeys.Select(name => JsonValue.Create(name.ToString()))]),
        ["oldest"] = result.Expiry.Oldest is { } oldest ? Json(oldest.Point) : null,
    };
}
