using Lutra.Abstractions.Text;
using Lutra.Cli.Commands.Backup;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Serve;

/// <summary>The options for automatic compaction and continuous backup.</summary>
internal static class ServeHistory
{
    private const long RetentionHoursMax = DurationText.DaysMax * 24;

    /// <summary>Sets the retention, whose unit depends on the mode of compaction.</summary>
    public static LutraNodeOptions WithRetention(LutraNodeOptions node, List<string> errors)
    {
        var option = OptionTable.AutoCompactionRetention;
        if (node.Get(option) is not { } text)
            return node;
        if (text == "0")
            return node with { HistoryRetention = TimeSpan.Zero };
        var isByRevision = node.Get(OptionTable.AutoCompactionMode) == "revision";
        var isNumber = SettingNumber.TryParse(text, out var number) && number > 0;
        if (isNumber && isByRevision)
            return node with { HistoryRetentionRevisions = number };
        if (isNumber && number <= RetentionHoursMax)
            return node with { HistoryRetention = TimeSpan.FromHours(number) };
        if (!isByRevision && DurationText.TryParse(text, out var period) && option.Bounds!.Contains(period))
            return node with { HistoryRetention = period };
        var unit = isByRevision ? "revisions" : "hours, or a duration such as 30m or 30d";
        errors.Add($"{node.OriginOf(option)} is \"{text}\", but must be a number of {unit}; 0: never.");
        return node;
    }

    /// <summary>Null without a destination.</summary>
    public static BackupOptions? BackupOf(OptionValues values, List<string> errors)
    {
        if (values.Get(OptionTable.BackupTo) is not { } destination)
            return null;
        try
        {
            return new BackupOptions(Destinations.Parse(destination, isForReading: false))
            {
                Retention = values.Get(OptionTable.BackupRetention),
                KeyFile = values.Get(OptionTable.BackupKeyFile),
                VerifyInterval = values.Find(OptionTable.BackupVerifyInterval),
            };
        }
        catch (ArgumentException invalid)
        {
            errors.Add($"{values.OriginOf(OptionTable.BackupTo)}: {invalid.Message}");
            return null;
        }
    }
}
