using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;

namespace Lutra.Cli.Backup;

internal sealed class BackupVerifyCommand : ArchiveCommand
{
    private readonly Option<string> workDirectory = BackupCommand.WorkDirectory();

    public BackupVerifyCommand()
        : base("verify", "Checks every object of a timeline, restores it to temporary files, and compares the hash with the cluster's") => Add(workDirectory);

    protected override ExitCode RunOnBackup(ParseResult parsed, ResultWriter writer)
    {
        var (timeline, result) = With(parsed, tools => tools.Verify(TimelineOf(parsed), parsed.GetValue(workDirectory) ?? Path.GetTempPath()));
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject
            {
                ["timeline"] = timeline.ToString(),
                ["objects"] = result.Objects,
                ["restored"] = result.Restored is { } point ? Json(point) : null,
                ["problems"] = new JsonArray([.. result.Problems.Select(problem => JsonValue.Create(problem))]),
            });
        }
        else if (result.Problems.Count == 0)
        {
            Console.Out.WriteLine($"Timeline {timeline} is intact: read {Plural.Of(result.Objects, "object")}, and restored {result.Restored}.");
        }
        else
        {
            foreach (var problem in result.Problems)
                ErrorOutput.Write(problem);
            if (result.Restored is { } newest)
                ErrorOutput.Hint($"The newest point, {newest}, can still be restored.");
        }

        return result.Problems.Count == 0 ? ExitCode.Ok : ExitCode.Error;
    }
}
