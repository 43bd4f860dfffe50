using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Backup;

internal sealed class BackupRenewCommand()
    : ArchiveCommand("renew", "Asks the cluster to write a new base copy, and to read back all objects and report their damage")
{
    protected override ExitCode RunOnBackup(ParseResult parsed, ResultWriter writer)
    {
        var timeline = With(parsed, tools => tools.Renew(TimelineOf(parsed)));
        writer.Write(new JsonObject { ["timeline"] = timeline.ToString() }, $"Requested a new base copy of timeline {timeline}.");
        ErrorOutput.Hint("Its cluster must be running, and normally begins within a minute. 'lutra backup list' shows the result.");
        return ExitCode.Ok;
    }
}
