using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Packages;

/// <summary>Inspects what <c>./pack</c> made.</summary>
public sealed class PackageContentTests
{
    [Fact]
    public async Task Every_file_has_its_checksum()
    {
        var folder = PackageFolder.Require();
        var verified = await LutraProcess.SucceedAsync("env", "-C", folder, "LC_ALL=C", "sha256sum", "--check", "--strict", "SHA256SUMS");
        var files = Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(folder, file));
        Assert.Equal(files.Except(["SHA256SUMS"]).Select(file => $"{file}: OK").Order(), verified.Split('\n').Order());
    }

    [Fact]
    [FullTier]
    public void Packages_depend_on_the_exact_version_of_their_siblings()
    {
        var packages = Libraries();
        var siblings = packages.SelectMany(package => package.Dependencies)
            .Where(dependency => dependency.Id.StartsWith("Lutra", StringComparison.Ordinal)).ToArray();
        Assert.NotEmpty(siblings);
        Assert.All(siblings, sibling => Assert.Equal($"[{packages.Single(package => package.Id == sibling.Id).Version}]", sibling.Version));
    }

    [Fact]
    [FullTier]
    public void Every_assembly_is_in_one_package() =>
        Assert.Distinct(Libraries().SelectMany(package => package.Assemblies).Select(assembly => assembly.Name));

    [Fact]
    [FullTier]
    public void Every_assembly_has_a_list_of_its_public_API() => Assert.All(
        Libraries().SelectMany(package => package.Assemblies).Select(assembly => Path.GetFileNameWithoutExtension(assembly.Name)),
        project => Assert.True(File.Exists(Path.Combine(Repository.Root(), "src", project, "PublicAPI.Shipped.txt"))));

    [Fact]
    [FullTier]
    public void Every_assembly_has_symbols_without_paths_of_this_machine() =>
        Assert.All(Libraries().SelectMany(package => package.Assemblies), AssertSymbols);

    [Fact]
    [FullTier]
    public void All_packages_name_the_same_repository_and_link_to_the_same_sources()
    {
        var packages = Libraries();
        Assert.Single(packages.Select(package => package.Repository).Distinct());
        Assert.Single(packages.SelectMany(package => package.Assemblies).Select(assembly => assembly.SourceLink).Distinct());
    }

    /// <summary>Packs the smallest library from a copy. The remote is never contacted.</summary>
    [Fact]
    public async Task The_repository_and_SourceLink_come_from_the_remote_without_its_password()
    {
        Tools.Require("git");
        using var copy = new ProcessFolder();
        const string Script = """
            git ls-files -z 'Directory.*' 'src/Directory.*' global.json LICENSE build src/Lutra.Raft | xargs -0 cp --parents -t "$0"
            cd "$0"
            git init --quiet
            git add --all
            git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit --quiet --message=test
            git remote add origin https://user:password@github.com/example/lutra.git
            dotnet pack src/Lutra.Raft --output . --disable-build-servers -p:Packing=true -p:RunAnalyzers=false
            """;
        await LutraProcess.SucceedAsync("env", "-C", Repository.Root(), "sh", "-ec", Script, copy.Path);
        var commit = await LutraProcess.SucceedAsync("git", "-C", copy.Path, "rev-parse", "HEAD");

        var package = new LibraryPackage(Assert.Single(Directory.GetFiles(copy.Path, "*.nupkg")));
        Assert.Equal(("https://github.com/example/lutra.git", commit), package.Repository);
        var assembly = Assert.Single(package.Assemblies);
        Assert.Equal($"https://raw.githubusercontent.com/example/lutra/{commit}/*", assembly.SourceLink);
        AssertSymbols(assembly);
    }

    private static void AssertSymbols(LibraryPackage.PackedAssembly assembly)
    {
        Assert.NotEmpty(assembly.Sources);
        Assert.All(assembly.Sources, source => Assert.StartsWith("/_/", source, StringComparison.Ordinal));
    }

    private static LibraryPackage[] Libraries()
    {
        string[] files = [.. Directory.GetFiles(PackageFolder.Require(), "*.nupkg")
            .Where(file => Path.GetFileName(file).StartsWith("Lutra.", StringComparison.Ordinal))];
        Assert.NotEmpty(files);
        return [.. files.Select(file => new LibraryPackage(file))];
    }
}
