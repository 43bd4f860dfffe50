using System.CommandLine;

namespace Lutra.Cli.Commands.Backup;

internal static class BackupCommand
{
    public static Command Create() => new("backup", "Lists, verifies, restores and prunes the backup that serve --backup-to writes")
    {
        new BackupListCommand(),
        new BackupVerifyCommand(),
        new BackupRestoreCommand(),
        new BackupExportCommand(),
        new BackupSnapshotCommand(),
        new BackupPruneCommand(),
        new BackupRenewCommand(),
        new BackupAcknowledgeCommand(),
    };

    public static Option<string> WorkDirectory() => new("--work-dir")
    {
        Description = "Where the store is rebuilt temporarily, unencrypted [default: the system's temporary directory]",
    };
}
