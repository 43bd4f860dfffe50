using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Backup;

/// <summary>The destinations that the command line knows.</summary>
internal static class Destinations
{
    private static readonly S3Options ForReading = new() { OutageMax = TimeSpan.FromMinutes(15), Warn = ErrorOutput.Note };

    /// <param name="isForReading">A directory is then never created, and requests to S3 outlast an outage.</param>
    /// <exception cref="ArgumentException">The text names no destination.</exception>
    public static IBackupDestination Parse(string text, bool isForReading)
    {
        if (text.StartsWith("s3:", StringComparison.OrdinalIgnoreCase) || text.StartsWith("s3//", StringComparison.OrdinalIgnoreCase))
            return new S3Destination(text, isForReading ? ForReading : null);
        if (text.Length == 0 || text.Contains("://", StringComparison.Ordinal))
            throw new ArgumentException("A backup destination is a directory or s3://bucket/prefix.");
        return isForReading ? DirectoryDestination.Existing(text) : new DirectoryDestination(text);
    }
}
