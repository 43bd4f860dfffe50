using Lutra.Node.Model.Options;

namespace Lutra;

/// <summary>The settings of continuous backup. Use the same on every node: those of a majority hold for the cluster.</summary>
/// <param name="Destination">Option: --backup-to.</param>
public sealed record BackupOptions(IBackupDestination Destination)
{
    internal static readonly TimeSpan RetentionDefault = OptionTable.BackupRetention.Default;

    /// <summary>Backs up to a directory, which is created if only its parent exists.</summary>
    public BackupOptions(string directory)
        : this(new DirectoryDestination(directory))
    {
    }

    /// <summary>How far back the store can be restored; at least a second. Option: --backup-retention.</summary>
    public TimeSpan Retention { get; init; } = RetentionDefault;

    /// <summary>
    /// A file with at least 32 random bytes or characters, which encrypt and authenticate the backup. It is read at the start. Null: no
    /// encryption. Option: --backup-key-file.
    /// </summary>
    public string? KeyFile { get; init; }

    /// <summary>How often the writer rehearses a restore in its data directory; null: never. Option: --backup-verify-interval.</summary>
    public TimeSpan? VerifyInterval { get; init; }
}
