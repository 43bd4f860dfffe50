using System.Xml.Linq;

namespace Lutra.Cli.Tests.Architecture;

/// <summary>Holds the source to the layers that docs/design/architecture.md draws.</summary>
public sealed class LayerTests
{
    [Theory]
    [CheckTier]
    [InlineData("Keyspace", "Lutra.Keyspace")]
    [InlineData("Node", "Lutra.Node")]
    [InlineData("Server", "Lutra.Server")]
    [InlineData("Hosting", "Lutra.Hosting")]
    [InlineData("Standby", "Lutra.Standby")]
    [InlineData("Cli", "lutra")]
    [InlineData("Client", "Lutra.Client")]
    public void No_reference_between_folders_points_up(string project, string assembly)
    {
        var source = new ProjectSource(project, assembly);
        Assert.All(source.Folders.Where(folder => folder != project), folder => Assert.NotEqual(project, LayerPicture.LayerOf(folder)));

        // References that point down show that names are resolved at all.
        Assert.NotEmpty(source.References((from, to) => from != to).Take(1));
        var upward = source.References((from, to) => !LayerPicture.Allows(LayerPicture.LayerOf(from), LayerPicture.LayerOf(to)));
        var report = string.Join('\n', upward.Distinct());
        Assert.True(report.Length == 0, report);
    }

    [Fact]
    public void No_reference_between_projects_points_up()
    {
        var references =
            from folder in Directory.EnumerateDirectories(ProjectSource.Src)
            from file in Directory.EnumerateFiles(folder, "*.csproj")
            from reference in XDocument.Load(file).Descendants("ProjectReference")
            select (From: NameOf(file), To: NameOf((string)reference.Attribute("Include")!));
        Assert.Contains(("Server", "Node"), references);
        Assert.DoesNotContain(references, reference => !LayerPicture.Allows(reference.From, reference.To));

        static string NameOf(string file) => Path.GetFileNameWithoutExtension(file)[ProjectSource.Prefix.Length..];
    }

    [Fact]
    public void No_project_compiles_a_file_of_another() => Assert.Empty(
        from folder in Directory.EnumerateDirectories(ProjectSource.Src)
        from file in Directory.EnumerateFiles(folder, "*.csproj")
        where XDocument.Load(file).Descendants("Compile").Any(item => item.Attribute("Include") is not null)
        select file);

    [Fact]
    public void The_namespace_of_a_file_without_public_types_is_its_folder() => Assert.Empty(
        from file in Directory.EnumerateFiles(ProjectSource.Src, "*.cs", SearchOption.AllDirectories)
        let folders = Path.GetRelativePath(ProjectSource.Src, Path.GetDirectoryName(file)!).Split(Path.DirectorySeparatorChar)
        where !folders.Contains("obj") && !folders.Contains("bin")
        let lines = File.ReadAllLines(file)
        where !lines.Any(line => line.StartsWith("public ", StringComparison.Ordinal))
        from line in lines
        where line.StartsWith("namespace ", StringComparison.Ordinal) && line != $"namespace {string.Join('.', folders)};"
        select file);

    [Fact]
    public void Every_layer_of_the_picture_exists() => Assert.All(
        LayerPicture.Paths, path => Assert.True(Directory.Exists(Path.Combine(ProjectSource.Src, ProjectSource.Prefix + path)), path));
}
