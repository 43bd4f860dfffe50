using Lutra.Cli.Backup;
using Lutra.Cli.Settings;
using Lutra.Server.Etcd;

namespace Lutra.Cli.Serve;

/// <summary>The options for continuous backup.</summary>
internal static class ServeBackup
{
    public static readonly IReadOnlyList<(string Name, string Value, string Help)> All =
    [
        ("backup-to", "DIR|s3://BUCKET/PREFIX", "Back up every write continuously to this destination, the same for all nodes [default: no backup]"),
        ("backup-retention", "DURATION", "How far back the backup can be restored, such as 36h or 30d [default: 7d]"),
        ("backup-key-file", "FILE", "Encrypt and authenticate the backup with the key in this file, which has at least 32 random bytes"),
        ("backup-verify-interval", "DURATION", "The leader verifies the backup with a test restore this often, such as 1d. It needs disk space for two more copies of the store [default: never]"),
    ];

    private const int DaysMax = 36_500;

    /// <summary>Null without a destination.</summary>
    public static BackupOptions? From(SettingSource source, List<string> errors)
    {
        if (source.Find("backup-to") is not { } to)
        {
            errors.AddRange(All.Select(option => source.Find(option.Name)).OfType<Setting>().Select(given => $"{given.Origin} needs --backup-to."));
            return null;
        }

        try
        {
            return new BackupOptions(Destinations.Parse(to.Text, isForReading: false))
            {
                Retention = Duration(source.Find("backup-retention"), errors) ?? BackupOptions.RetentionDefault,
                KeyFile = source.Find("backup-key-file")?.Text,
                VerifyInterval = Duration(source.Find("backup-verify-interval"), errors),
            };
        }
        catch (ArgumentException invalid)
        {
            errors.Add($"{to.Origin}: {invalid.Message}");
            return null;
        }
    }

    private static TimeSpan? Duration(Setting? given, List<string> errors)
    {
        if (given is null)
            return null;
        if (given.Text is [.. var number, 'd'] && SettingNumber.TryParse(number, out var days) && days is > 0 and <= DaysMax)
            return TimeSpan.FromDays((double)days);
        if (GoDuration.TryParse(given.Text, out var duration))
            return duration;
        errors.Add($"{given.Origin} is \"{given.Text}\", but must be a duration from 1s to {DaysMax}d with a unit, such as 90m, 36h or 7d.");
        return null;
    }
}
