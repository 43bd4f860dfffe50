using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Backup;

/// <summary>Unlike the other commands of <c>lutra backup</c>, it talks to the cluster and not to the destination.</summary>
internal sealed class BackupAcknowledgeCommand : ClientCommand
{
    public BackupAcknowledgeCommand()
        : base("acknowledge", "Tells the cluster that the damage of its backup is known, so that only new damage is reported") =>
        HasNoTransport();

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        await using var reports = ReportsOf(parsed);
        var count = (await reports.AcknowledgeBackupDamageAsync(EndpointsOf(parsed), cancellationToken)).Reply.Acknowledged;
        var line = count == 0
            ? "The cluster knows of no new damage to its backup."
            : $"Acknowledged {Plural.Of(count, "finding")}. Nothing was repaired or deleted.";
        writer.Write(new JsonObject { ["acknowledged"] = count }, line);
        return ExitCode.Ok;
    }
}
