using Lutra.Node.Backup.Reading;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Backup.Tools;
using Lutra.Node.Model.Options;

namespace Lutra;

/// <summary>
/// The point of a continuous backup that <see cref="LutraNode.RestoreBackupAsync"/> restores: by at most one of time, revision and log
/// index, otherwise the newest. All nodes of the new cluster need the same point.
/// </summary>
public sealed class BackupRestoreOptions
{
    /// <summary>The id of a timeline, or a prefix of it. Null: the only one that can be meant.</summary>
    public string? Timeline { get; init; }

    /// <summary>The state at this time.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>The state at this revision.</summary>
    public long? Revision { get; init; }

    /// <summary>The state at this log index, such as the <see cref="RestoredBackup.Index"/> of another node.</summary>
    public long? Index { get; init; }

    /// <inheritdoc cref="RestoreOptions.RevisionJump"/>
    public long? RevisionJump { get; init; }

    /// <summary>Receives the progress, from 0 to 1.</summary>
    public Action<double>? Progress { get; init; }

    /// <summary>Blocks.</summary>
    internal RestoredBackup Restore(LutraNodeOptions node, CancellationToken cancellationToken)
    {
        if (node is not { Backup: { } backup, InMemory: false })
            throw new ArgumentException($"A restore needs {node.Names[OptionTable.BackupTo]}, and a node that is not in memory.");
        var request = new RestoreRequest { Timeline = Timeline, Time = Time, Revision = Revision, Index = Index };
        request.Validate(node.Names);

        // Reading must not create the directory, for example in place of a volume that is not mounted.
        var source = backup.Destination is DirectoryDestination local ? DirectoryDestination.Existing(local.Location) : backup.Destination;
        List<string> warnings = [];
        var tools = new BackupTools(source, backup.KeyFile, cancellationToken)
        {
            Names = node.Names,
            Progress = done => Progress?.Invoke(done),
            Warn = warnings.Add,
        };
        var (restored, timeline, point) = tools.Restore(
            request,
            new() { Directory = node.Directory, Label = node.Label, ClusterName = node.ClusterName, RevisionJump = RevisionJump });
        return new RestoredBackup(restored, timeline, point, warnings);
    }
}
