using Aspire.Hosting;

namespace Lutra.Aspire.Hosting;

/// <summary>The directory of a cluster, with a subdirectory for each node: the user's, or a temporary one that ends with the app host.</summary>
internal sealed class DataDirectory : IDisposable
{
    private readonly Lazy<DirectoryInfo> temporary = new(() => Directory.CreateTempSubdirectory("lutra-aspire-"));

    public string? Persistent { get; set; }

    public string Location => Persistent ?? temporary.Value.FullName;

    /// <summary>A cluster remembers its members. With fewer nodes it could lack a majority, and more nodes would not belong to it.</summary>
    public void CheckNodeCount(int count)
    {
        var found = Directory.Exists(Persistent) ? Directory.GetDirectories(Persistent).Select(IdOf).DefaultIfEmpty().Max() : 0;
        if (found != 0 && found != count)
            throw new DistributedApplicationException($"{Persistent} has a cluster of size {found}, not {count}. Use WithNodes({found}), or another directory.");

        static int IdOf(string path) => int.TryParse(Path.GetFileName(path), out var id) ? id : 0;
    }

    public void Dispose()
    {
        try
        {
            if (temporary.IsValueCreated)
                temporary.Value.Delete(recursive: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A node is still stopping. The rest is left to the system's cleanup of temporary files.
        }
    }
}
