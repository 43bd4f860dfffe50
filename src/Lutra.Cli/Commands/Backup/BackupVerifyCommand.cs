using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Reading;

namespace Lutra.Cli.Commands.Backup;

internal sealed class BackupVerifyCommand : ArchiveCommand
{
    private readonly Option<string> workDirectory = BackupCommand.WorkDirectory();
    private readonly RetentionOption retention = new("How far back every point must be restorable");

    public BackupVerifyCommand()
        : base("verify", "Checks every object of a timeline, restores it to temporary files, and compares the hash with the cluster's")
    {
        Add(workDirectory);
        retention.AddTo(this);
    }

    protected override ExitCode RunOnBackup(ParseResult parsed, ResultWriter writer)
    {
        var (directory, period) = (parsed.GetValue(workDirectory) ?? Path.GetTempPath(), retention.Of(parsed));
        try
        {
            var (timeline, result) = With(parsed, tools => tools.Verify(TimelineOf(parsed), directory, period));
            return Report(timeline, result, writer);
        }
        catch (BackupUnreadableException fault)
        {
            if (writer.IsJson)
                ResultWriter.Json(new JsonObject { ["unreadable"] = fault.Message });
            ErrorOutput.Write(fault.Message);
            ErrorOutput.Hint("The backup could not be read, so it is unknown whether it is intact.");
            return ExitCode.Error;
        }
    }

    private static ExitCode Report(TimelineName timeline, VerificationResult result, ResultWriter writer)
    {
        string[] problems = [.. result.Problems, .. result.Gaps.Select(gap =>
            $"The points from {BackupPoint.Format(gap.From)} to {BackupPoint.Format(gap.To!.Value)} cannot be restored.")];
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject
            {
                ["timeline"] = timeline.ToString(),
                ["objects"] = result.Objects,
                ["restored"] = result.Restored is { } point ? Json(point) : null,
                ["problems"] = new JsonArray([.. problems.Select(problem => JsonValue.Create(problem))]),
            });
        }
        else if (problems.Length == 0)
        {
            Console.Out.WriteLine($"Timeline {timeline} is intact: read {Plural.Of(result.Objects, "object")}, and restored {result.Restored}.");
        }
        else
        {
            foreach (var problem in problems)
                ErrorOutput.Write(problem);
            if (result.Restored is { } newest)
                ErrorOutput.Hint($"The newest point, {newest}, can still be restored.");
            if (result.Damage.Count > 0)
                ErrorOutput.Hint("'lutra backup renew' makes a running cluster write a new base copy, and report the damage.");
        }

        return problems.Length == 0 ? ExitCode.Ok : ExitCode.Error;
    }
}
