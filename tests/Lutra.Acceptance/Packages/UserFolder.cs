using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Packages;

/// <summary>A folder outside of the checkout, with an empty package cache and what <c>./pack</c> made as a source of packages.</summary>
internal sealed class UserFolder : IDisposable
{
    public UserFolder()
    {
        var packages = PackageFolder.Require();
        Version = Path.GetFileNameWithoutExtension(PackageFolder.File("Lutra.Client.*.nupkg"))["Lutra.Client.".Length..];
        Root = Directory.CreateTempSubdirectory("lutra-install-").FullName;
        File.WriteAllText(PathOf("nuget.config"), $"""
            <?xml version="1.0" encoding="utf-8"?>
            <configuration>
              <packageSources>
                <add key="packed" value="{packages}" />
              </packageSources>
            </configuration>
            """);
    }

    public string Root { get; }

    public string Version { get; }

    public string PathOf(string name) => Path.Combine(Root, name);

    /// <summary>Builds one of the programs in the folder Apps.</summary>
    /// <param name="variables">As NAME=value.</param>
    public Task BuildAsync(string app, params string[] variables)
    {
        FolderCopy.Make(Path.Combine(Repository.Root(), "tests", "Lutra.Acceptance", "Packages", "Apps"), Root);
        return RunAsync([.. variables, "dotnet", "build", app, "--disable-build-servers"]);
    }

    /// <param name="command">May begin with variables, as NAME=value.</param>
    public LutraProcess Start(params string[] command) => LutraProcess.Run(InFolder(command));

    public Task<string> RunAsync(params string[] command) => LutraProcess.SucceedAsync(InFolder(command));

    public void Dispose() => Directory.Delete(Root, recursive: true);

    private string[] InFolder(string[] command) =>
        ["env", "-C", Root, $"NUGET_PACKAGES={PathOf("cache")}", $"LutraVersion={Version}", "NuGetAudit=false", "DOTNET_CLI_TELEMETRY_OPTOUT=1", .. command];
}
