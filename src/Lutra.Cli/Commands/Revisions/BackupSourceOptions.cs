using System.CommandLine;
using Lutra.Cli.Commands.Backup;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Revisions;

/// <summary><c>--from-backup</c>, which reads the past from a backup instead of the cluster, and the options that go with it.</summary>
internal sealed class BackupSourceOptions
{
    private readonly Option<string?> destination = new("--from-backup")
    {
        Description = "Read the past from this backup: the directory or s3://bucket/prefix that the nodes have as --backup-to",
        HelpName = "DEST",
    };

    private readonly Option<string?> timeline = new("--timeline")
    {
        Description = "The id of a timeline of the backup, or a prefix of it, as 'lutra backup list' shows it",
    };

    private readonly Option<string?> keyFile = new("--key-file", "--backup-key-file")
    {
        Description = "The key of an encrypted backup. Also LUTRA_BACKUP_KEY_FILE",
    };

    private readonly Option<string> workDirectory = BackupCommand.WorkDirectory();

    public void AddTo(Command command)
    {
        command.Add(destination);
        command.Add(timeline);
        command.Add(keyFile);
        command.Add(workDirectory);
    }

    public bool IsGiven(ParseResult parsed)
    {
        if (parsed.GetValue(destination) is not null)
            return true;
        return new Option[] { timeline, keyFile, workDirectory }.FirstOrDefault(option => parsed.GetResult(option) is not null) is { } stray
            ? throw new UsageException($"{stray.Name} requires {destination.Name}.")
            : false;
    }

    /// <summary>Runs a command on the backup that was given.</summary>
    public Task<ExitCode> RunAsync(ParseResult parsed, Func<BackupSource, Task<ExitCode>> run) => BackupSession.GuardAsync(async () =>
    {
        var key = parsed.GetValue(keyFile) ?? BackupSession.KeyFileOfEnvironment;
        using var session = new BackupSession(parsed.GetValue(destination)!, key);
        return await run(new BackupSource(session, parsed.GetValue(timeline), parsed.GetValue(workDirectory) ?? Path.GetTempPath()));
    });

    /// <summary>Runs a command that reads the history between two points: the backup's if one was given, otherwise the cluster's.</summary>
    public Task<ExitCode> ReadAsync(
        ParseResult parsed, ILutraClient cluster, Moment from, Moment to, Func<ILutraHistory, CancellationToken, Task<ExitCode>> read,
        CancellationToken cancellationToken)
    {
        if (!IsGiven(parsed))
            return read(cluster.History, cancellationToken);
        return RunAsync(parsed, async backup =>
        {
            using var history = backup.Open(from, backup.OrNewest(to));
            return await read(history, backup.Interrupted);
        });
    }
}
