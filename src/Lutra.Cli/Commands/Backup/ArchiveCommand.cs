using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Tools;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Backup;

/// <summary>Base of the commands that read a backup.</summary>
internal abstract class ArchiveCommand : OfflineCommand
{
    private readonly Argument<string> destination = new("destination") { Description = "The directory or s3://bucket/prefix that the nodes have as --backup-to" };
    private readonly Option<string?> timeline = new(OptionTable.Timeline.Flag) { Description = OptionTable.Timeline.Help };
    private readonly Option<string?>? keyFile;

    protected ArchiveCommand(string name, string description, bool needsKey = true)
        : base(name, description)
    {
        Add(destination);
        Add(timeline);
        if (needsKey)
            Add(keyFile = new(OptionTable.RestoreKeyFile.Flag, "--backup-key-file") { Description = OptionTable.RestoreKeyFile.Help });
    }

    protected static JsonObject Json(BackupPoint point) => new() { ["time"] = PointInTime.Format(point.Time), ["revision"] = point.Revision, ["index"] = point.Index };

    protected string? TimelineOf(ParseResult parsed) => parsed.GetValue(timeline);

    protected sealed override ExitCode Run(ParseResult parsed, ResultWriter writer) =>
        BackupSession.GuardAsync(() => Task.FromResult(RunOnBackup(parsed, writer))).GetAwaiter().GetResult();

    protected abstract ExitCode RunOnBackup(ParseResult parsed, ResultWriter writer);

    /// <summary>Runs the work in a <see cref="BackupSession"/>.</summary>
    protected T With<T>(ParseResult parsed, Func<BackupTools, T> work)
    {
        var key = keyFile is null ? null : parsed.GetValue(keyFile) ?? BackupSession.KeyFileOfEnvironment;
        using var session = new BackupSession(parsed.GetRequiredValue(destination), key);
        return session.Run(Name, work);
    }
}
