namespace Lutra.Cli.Backup;

/// <summary>The destinations that the command line knows.</summary>
internal static class Destinations
{
    /// <param name="isForReading">A directory is then never created.</param>
    /// <exception cref="ArgumentException">The text names no destination.</exception>
    public static IBackupDestination Parse(string text, bool isForReading)
    {
        if (text.StartsWith("s3:", StringComparison.OrdinalIgnoreCase) || text.StartsWith("s3//", StringComparison.OrdinalIgnoreCase))
            return new S3Destination(text);
        if (text.Length == 0 || text.Contains("://", StringComparison.Ordinal))
            throw new ArgumentException("A backup destination is a directory or s3://bucket/prefix.");
        return isForReading ? DirectoryDestination.Existing(text) : new DirectoryDestination(text);
    }
}
