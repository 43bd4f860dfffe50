namespace Lutra;

/// <summary>The settings of continuous backup in a host: <see cref="BackupOptions"/> with setters, for configuration files.</summary>
public sealed class LutraBackupSettings
{
    private readonly Dictionary<string, Func<string, IBackupDestination>> schemes = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>A directory that all replicas share, or a URL whose scheme was added with <see cref="AddScheme"/>. Null or empty: no backup.</summary>
    public string? Destination { get; set; }

    /// <summary>How far back the store can be restored. Default: 7 days.</summary>
    public TimeSpan Retention { get; set; } = BackupOptions.RetentionDefault;

    /// <summary>A file with at least 32 random bytes or characters, which encrypt and authenticate the backup. Null: no encryption.</summary>
    public string? KeyFile { get; set; }

    /// <summary>How often the leader rehearses a restore in its data directory; null: never.</summary>
    public TimeSpan? VerifyInterval { get; set; }

    /// <summary>
    /// Allows URLs of another kind as the <see cref="Destination"/>. With the package Lutra.Backup.S3:
    /// <c>AddScheme("s3", url => new S3Destination(url))</c>.
    /// </summary>
    /// <param name="create">Gets the whole URL, and throws <see cref="ArgumentException"/> if it is invalid. It may be called more than once.</param>
    public void AddScheme(string scheme, Func<string, IBackupDestination> create)
    {
        ArgumentException.ThrowIfNullOrEmpty(scheme);
        ArgumentNullException.ThrowIfNull(create);
        schemes[scheme] = create;
    }

    /// <exception cref="ArgumentException">The settings name no usable destination.</exception>
    internal BackupOptions? ToOptions()
    {
        if (Destination is null && (Retention != BackupOptions.RetentionDefault || KeyFile is not null || VerifyInterval is not null))
            throw new ArgumentException("Backup.Retention, Backup.KeyFile and Backup.VerifyInterval need Backup.Destination, which is not set.");
        return string.IsNullOrEmpty(Destination) ? null : new BackupOptions(Open(Destination)) { Retention = Retention, KeyFile = KeyFile, VerifyInterval = VerifyInterval };
    }

    private IBackupDestination Open(string destination)
    {
        try
        {
            if (destination.Split("://", 2) is not [var scheme, _])
                return new DirectoryDestination(destination);
            return schemes.TryGetValue(scheme, out var create) ? create(destination) : throw new ArgumentException(
                $"The scheme \"{scheme}\" is unknown. For S3, add the package Lutra.Backup.S3 and call Backup.AddScheme(\"s3\", url => new S3Destination(url)) on the settings.");
        }
        catch (ArgumentException invalid)
        {
            throw new ArgumentException($"Backup.Destination: {invalid.Message}", invalid);
        }
    }
}
