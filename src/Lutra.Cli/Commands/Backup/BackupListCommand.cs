using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;

namespace Lutra.Cli.Commands.Backup;

internal sealed class BackupListCommand() : ArchiveCommand("list", "Shows the intervals that can be restored. Lists the objects without verifying them", needsKey: false)
{
    protected override ExitCode RunOnBackup(ParseResult parsed, ResultWriter writer)
    {
        var (surveys, live) = With(parsed, tools =>
        {
            var listed = tools.List(TimelineOf(parsed));
            return (listed, tools.FindLive(listed));
        });
        var exitCode = surveys.Any(survey => survey.Intervals.Count > 0) ? ExitCode.Ok : ExitCode.Error;
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject { ["timelines"] = new JsonArray([.. surveys.Select(survey => Json(survey, live))]) });
            return exitCode;
        }

        string[] columns = writer.IsPipedTable ? ["Timeline", "From", "To", "Revisions"] : ["timeline", "from", "to", "revisions"];
        writer.CompactRows(columns, surveys.SelectMany(survey => survey.Intervals.Select(interval => (string[])
            [survey.Timeline.Name.ToString(), PointInTime.Format(interval.Start.Time), PointInTime.Format(interval.End.Time), $"{interval.Start.Revision} to {interval.End.Revision}"])));
        ErrorOutput.Hint(live is null
            ? "No timeline is the successor of all others: several clusters have written here. Choose one with --timeline."
            : $"The live timeline is {live}.");
        if (live is null || surveys.Count > 1)
            ErrorOutput.Hint("'lutra status' names the timeline that a running cluster writes.");
        foreach (var survey in surveys)
        {
            foreach (var missing in survey.Damage)
                ErrorOutput.Note(missing.Message);
            if (survey.LogEnd is { } end && !survey.Intervals.Any(interval => interval.End.Index >= end.Index))
                ErrorOutput.Note($"Timeline {survey.Timeline.Name} continues to {end}, but that point cannot be restored without a complete base copy.");
        }

        return exitCode;
    }

    private static JsonObject Json(Survey survey, TimelineName? live) => new()
    {
        ["timeline"] = survey.Timeline.Name.ToString(),
        ["live"] = survey.Timeline.Name == live,
        ["key"] = survey.Timeline.Name.KeyId,
        ["bytes"] = survey.SizeBytes,
        ["newest_restorable"] = survey.IsEndRestorable,
        ["intervals"] = new JsonArray([.. survey.Intervals.Select(interval =>
            new JsonObject { ["from"] = Json(interval.Start), ["to"] = Json(interval.End), ["base_copies"] = interval.Bases.Count })]),
        ["problems"] = new JsonArray([.. survey.Damage.Select(missing => JsonValue.Create(missing.Message))]),
    };
}
