using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Text;
using System.Text.Json.Nodes;
using System.Xml.Linq;

namespace Lutra.Acceptance.Packages;

/// <summary>What a .nupkg file offers to the program that references it.</summary>
internal sealed class LibraryPackage
{
    private static readonly Guid SourceLinkKind = new("CC110556-A091-4D38-9FEC-25AB9A351A6A");

    private readonly XElement[] metadata;

    public LibraryPackage(string path)
    {
        using var archive = ZipFile.OpenRead(path);
        using var nuspec = archive.Entries.Single(entry => Path.GetExtension(entry.Name) == ".nuspec").Open();
        metadata = [.. XElement.Load(nuspec).Descendants()];
        Assemblies =
        [
            .. archive.Entries.Where(entry => entry.FullName.StartsWith("lib/", StringComparison.Ordinal))
                .Where(entry => Path.GetExtension(entry.Name) == ".dll").Select(Read),
        ];
    }

    public string Id => Elements("id").Single().Value;

    public string Version => Elements("version").Single().Value;

    public (string? Url, string? Commit) Repository => Elements("repository")
        .Select(element => ((string?)element.Attribute("url"), (string?)element.Attribute("commit"))).SingleOrDefault();

    public IEnumerable<(string Id, string Version)> Dependencies =>
        Elements("dependency").Select(element => (element.Attribute("id")!.Value, element.Attribute("version")!.Value));

    public PackedAssembly[] Assemblies { get; }

    private static PackedAssembly Read(ZipArchiveEntry entry)
    {
        var content = new MemoryStream();
        using (var stream = entry.Open())
            stream.CopyTo(content);
        content.Position = 0;
        using var assembly = new PEReader(content);
        var embedded = assembly.ReadDebugDirectory().Where(item => item.Type == DebugDirectoryEntryType.EmbeddedPortablePdb).ToArray();
        if (embedded.Length == 0)
            return new PackedAssembly(entry.Name, [], SourceLink: null);

        using var provider = assembly.ReadEmbeddedPortablePdbDebugDirectoryData(embedded[0]);
        var symbols = provider.GetMetadataReader();
        var sourceLink = symbols.CustomDebugInformation.Select(symbols.GetCustomDebugInformation)
            .Where(information => symbols.GetGuid(information.Kind) == SourceLinkKind)
            .Select(information => JsonNode.Parse(Encoding.UTF8.GetString(symbols.GetBlobBytes(information.Value)))!).SingleOrDefault();
        string[] sources = [.. symbols.Documents.Select(document => symbols.GetString(symbols.GetDocument(document).Name))];
        return new PackedAssembly(entry.Name, sources, (string?)sourceLink?["documents"]!["/_/*"]);
    }

    private IEnumerable<XElement> Elements(string name) => metadata.Where(element => element.Name.LocalName == name);

    /// <param name="Sources">The paths in its embedded symbols; empty without symbols.</param>
    /// <param name="SourceLink">The URL pattern for the repository's files.</param>
    internal sealed record PackedAssembly(string Name, string[] Sources, string? SourceLink);
}
