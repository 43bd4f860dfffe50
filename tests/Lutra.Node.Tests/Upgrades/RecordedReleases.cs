using System.Formats.Tar;
using System.IO.Compression;

namespace Lutra.Node.Tests.Upgrades;

/// <summary>The archives that the script <c>record</c> has made, one for each release.</summary>
internal static class RecordedReleases
{
    private static readonly string[] All =
        ["0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0"];

    public static IEnumerable<string> Since(string first) => All[Array.IndexOf(All, first)..];

    public static async Task ExtractAsync(string release, string folder)
    {
        var path = Path.Combine(AppContext.BaseDirectory, "Upgrades", $"release-{release}.tar.gz");
        await using var archive = new GZipStream(File.OpenRead(path), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: false);
    }
}
