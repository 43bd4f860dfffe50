#:property PublishAot=false
#:property RunAnalyzers=false
// Describes the third-party code in the program, for ./pack. ASSETS is the project.assets.json of a self-contained restore. NPM is the
// folder in which the console's packages are installed, or "none".
//
//   inventory notices ASSETS NPM                  prints the copyright and licence notices
//   inventory sbom ASSETS NPM VERSION [PURL...]   prints a CycloneDX document; each PURL names a system package that is also shipped
using System.Text.Json.Nodes;
using System.Xml.Linq;

switch (args)
{
    case ["notices", var assets, var npm]:
        WriteNotices([.. Package.AllIn(assets), .. Package.BundledFrom(npm)]);
        return 0;
    case ["sbom", var assets, var npm, var version, .. var systemPackages]:
        WriteSbom([.. Package.AllIn(assets), .. Package.BundledFrom(npm)], version, systemPackages);
        return 0;
    default:
        Console.Error.WriteLine("usage: inventory notices ASSETS NPM | inventory sbom ASSETS NPM VERSION [PURL...]");
        return 2;
}

static void WriteNotices(Package[] packages)
{
    Console.WriteLine("Lutra is licensed under Apache-2.0. Its program contains this software, whose licences and notices follow.");
    foreach (var package in packages)
        Console.WriteLine($"\n{package.Id} {package.Version}\n    {package.Copyright}\n    {package.License}");

    // A licence without a text here fails the build, so that somebody reads it before it is shipped.
    foreach (var license in packages.Select(package => package.License).Append("Apache-2.0").Distinct().Order())
        WriteSection(license, File.ReadAllText(license == "Apache-2.0" ? "LICENSE" : $"build/licenses/{license}.txt"));

    var owners = from package in packages from file in package.NoticeFiles group package.Id by File.ReadAllText(file);
    foreach (var text in owners)
        WriteSection($"From {string.Join(", ", text)}", text.Key);

    static void WriteSection(string title, string text) => Console.WriteLine($"\n==== {title} ====\n\n{text.ReplaceLineEndings().Trim()}");
}

static void WriteSbom(Package[] packages, string version, string[] systemPackages)
{
    var fromRegistries = packages.Select(package =>
    {
        var component = Component("library", package.Id, package.Version, package.Purl);
        component["copyright"] = package.Copyright;
        component["licenses"] = new JsonArray(new JsonObject { ["expression"] = package.License });
        return component;
    });
    var fromSystem = from purl in systemPackages.Distinct()
                     let parts = purl.Split('/')[^1].Split('@', '?')
                     select Component("library", parts[0], Uri.UnescapeDataString(parts[1]), purl);
    Console.WriteLine(new JsonObject
    {
        ["bomFormat"] = "CycloneDX",
        ["specVersion"] = "1.6",
        ["version"] = 1,
        ["metadata"] = new JsonObject { ["component"] = Component("application", "lutra", version, $"pkg:generic/lutra@{version}") },
        ["components"] = new JsonArray([.. fromRegistries, .. fromSystem]),
    });

    static JsonObject Component(string type, string name, string version, string purl) =>
        new() { ["type"] = type, ["name"] = name, ["version"] = version, ["purl"] = purl };
}

internal sealed record Package(string Id, string Version, string Copyright, string License, string[] NoticeFiles)
{
    /// <summary>The licences of packages that give only a link or a file.</summary>
    private static readonly Dictionary<string, string> UndeclaredLicenses = new() { ["K4os.Compression.LZ4"] = "MIT" };

    public string Purl { get; private init; } = $"pkg:nuget/{Id}@{Version}";

    /// <summary>The npm packages of a lock file, without the tools that build the bundle.</summary>
    public static IEnumerable<Package> BundledFrom(string folder) => folder == "none"
        ? []
        : from locked in JsonNode.Parse(File.ReadAllText($"{folder}/package-lock.json"))!["packages"]!.AsObject()
          where locked.Key.Length > 0 && locked.Value!["dev"] is null
          let id = locked.Key.Split("node_modules/")[^1]
          let version = (string)locked.Value!["version"]!
          let notice = $"{folder}/{locked.Key}/LICENSE"
          let copyright = File.ReadLines(notice).First(line => line.StartsWith("Copyright", StringComparison.Ordinal))
          select new Package(id, version, copyright, (string)locked.Value!["license"]!, [notice])
          {
              Purl = $"pkg:npm/{id.Replace("@", "%40", StringComparison.Ordinal)}@{version}",
          };

    /// <summary>The packages that have code for run time, and the runtimes. Analyzers and compilers are not shipped.</summary>
    public static Package[] AllIn(string assetsFile)
    {
        var assets = JsonNode.Parse(File.ReadAllText(assetsFile))!;
        var libraries = from library in assets["targets"]!.AsObject().First().Value!.AsObject()
                        where (string?)library.Value!["type"] == "package"
                        where library.Value!["runtime"]?.AsObject().Any(file => file.Key.EndsWith(".dll", StringComparison.Ordinal)) == true
                        select library.Key;
        var runtimes = from download in assets["project"]!["frameworks"]!.AsObject().Single().Value!["downloadDependencies"]!.AsArray()
                       let id = (string)download["name"]!
                       where id.StartsWith("Microsoft.NETCore.App.Runtime.", StringComparison.Ordinal)
                           || id.StartsWith("Microsoft.AspNetCore.App.Runtime.", StringComparison.Ordinal)
                       select $"{id}/{((string)download["version"]!).Split('[', ',')[1]}";
        var caches = assets["packageFolders"]!.AsObject().Select(folder => folder.Key).ToArray();
        var shipped = libraries.Where(library => !runtimes.Any(runtime => Replaces(runtime, library))).Concat(runtimes);
        return [.. shipped.Order(StringComparer.Ordinal).Select(path => Read(FolderOf(path)))];

        string FolderOf(string path) => caches.Select(cache => Path.Combine(cache, path.ToLowerInvariant())).First(Directory.Exists);

        // The SDK leaves out a library of which the runtime has a newer version. Both are given as ID/VERSION.
        bool Replaces(string runtime, string library) =>
            Directory.EnumerateFiles(FolderOf(runtime), $"{library.Split('/')[0]}.dll", SearchOption.AllDirectories).Any()
            && System.Version.Parse(library.Split('/', '-')[1]) < System.Version.Parse(runtime.Split('/')[^1]);
    }

    private static Package Read(string folder)
    {
        var metadata = XDocument.Load(Directory.GetFiles(folder, "*.nuspec").Single()).Root!.Elements().First();
        var id = Field("id")!.Value;
        var license = Field("license") is { } declared && (string?)declared.Attribute("type") == "expression"
            ? declared.Value
            : UndeclaredLicenses.GetValueOrDefault(id) ?? throw new InvalidDataException($"Add the licence of {id} to UndeclaredLicenses.");
        var notices = from file in Directory.GetFiles(folder).Order(StringComparer.Ordinal)
                      let name = Path.GetFileName(file).ToUpperInvariant()
                      where name.Contains("LICENSE", StringComparison.Ordinal) || name.Contains("NOTICE", StringComparison.Ordinal)
                      select file;
        return new(id, Field("version")!.Value, Field("copyright")?.Value ?? $"Copyright {Field("authors")!.Value}", license, [.. notices]);

        XElement? Field(string name) => metadata.Element(metadata.Name.Namespace + name);
    }
}
