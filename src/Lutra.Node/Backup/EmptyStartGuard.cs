using Lutra.Node.Backup.Format;
using Lutra.Node.Model.Options;

namespace Lutra.Node.Backup;

/// <summary>
/// Keeps a node from creating an empty cluster while its backup destination has data. Nodes that have lost their directories would tell
/// clients that their keys do not exist, and hand out old revisions again. No option overrides this, because it would stay in the
/// settings. A standby is exempt, because it gets its data from its source.
/// </summary>
internal sealed class EmptyStartGuard(LutraNodeOptions options)
{
    private volatile string? objection = Applies(options)
        ? $"Waiting for {options.Backup!.Destination.Location} to respond, because it may have the data of this cluster."
        : null;

    /// <summary>Null if a cluster may be created. Thread-safe.</summary>
    public string? Objection => objection;

    /// <summary>Looks at the destination again. Blocks.</summary>
    public void Check(Archive archive)
    {
        if (!Applies(options))
            return;
        var afresh = $"To start afresh, set {options.Names[OptionTable.BackupTo]} to another destination, or move the old backup aside.";
        try
        {
            objection = NewestWithData(archive) is { } timeline
                ? $"Not creating an empty cluster, because the backup in {archive.Location} has data: the timeline {timeline}. If the data "
                    + $"directories are lost, stop all nodes and run 'lutra backup restore' (docs/operating/backup.md). {afresh}"
                : null;
        }
        catch (Exception failure)
        {
            // The destination may be the application's, and throw anything.
            objection = $"Not creating an empty cluster, because the backup in {archive.Location} cannot be read, and may have data: "
                + $"{failure.Message.TrimEnd('.')}.";
        }
    }

    private static bool Applies(LutraNodeOptions options) => options is { Backup: not null, Follower: null };

    private static TimelineName? NewestWithData(Archive archive) => archive.Timelines()
        .Select(name => (Name: name, End: EndOf(archive[name])))
        .Where(each => each.End.Revision > 1).OrderBy(each => each.End.TimeMillis).LastOrDefault().Name;

    private static BackupPoint EndOf(Timeline timeline)
    {
        var copy = timeline.Bases().LastOrDefault().Point;
        return timeline.FindHead(near: copy.Index)?.End ?? copy;
    }
}
