using Lutra.Node.Backup.Format;
using Lutra.Node.Restore;

namespace Lutra;

/// <summary>The result of <see cref="LutraNode.RestoreBackupAsync"/>.</summary>
public sealed class RestoredBackup
{
    internal RestoredBackup(RestoredNode node, TimelineName timeline, BackupPoint point, IReadOnlyList<string> warnings) =>
        (Node, Timeline, Index, Time, Warnings) = (node, timeline.ToString(), point.Index, point.Time, warnings);

    /// <summary>The new node's directory, its revisions and its numbers of keys and leases.</summary>
    public RestoredNode Node { get; }

    /// <summary>The timeline that was restored.</summary>
    public string Timeline { get; }

    /// <summary>The log index of the restored point. With <see cref="Timeline"/>, it selects the same point for the other nodes.</summary>
    public long Index { get; }

    /// <summary>The time of the restored point.</summary>
    public DateTimeOffset Time { get; }

    /// <summary>What the operator should know, such as a damaged base copy for which an older one was used.</summary>
    public IReadOnlyList<string> Warnings { get; }
}
