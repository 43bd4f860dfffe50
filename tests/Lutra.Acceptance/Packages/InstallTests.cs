using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Lutra.Acceptance.Packages;

/// <summary>Installs what <c>./pack</c> made as a new user would: outside of the checkout, with an empty package cache.</summary>
[FullTier]
public sealed partial class InstallTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-install-").FullName;

    [Fact]
    public async Task The_tool_installs_and_runs_a_node_a_put_a_get_and_a_cluster()
    {
        var packages = PackageFolder.Require();
        Run("dotnet", "tool", "install", "lutra", "--tool-path", "tools", "--version", Version(packages), "--configfile", Sources(packages));
        var lutra = Path.Combine(folder, "tools", "lutra");

        // The package for this machine contains only a native program.
        if (OperatingSystem.IsLinux() && System.Runtime.InteropServices.RuntimeInformation.OSArchitecture == System.Runtime.InteropServices.Architecture.X64)
            Assert.Empty(Directory.GetFiles(Path.Combine(folder, "tools"), "lutra.dll", SearchOption.AllDirectories));

        var address = $"localhost:{LoopbackPorts.Next()}";
        using (var node = Start(lutra, "serve", "--addr", address, "--dir", "data"))
        {
            await UntilAsync(node, "is the leader in term");
            Assert.Equal("OK", Run(lutra, "put", "name", "otter", "--endpoints", address).Trim());
            Assert.Equal("otter", Run(lutra, "get", "name", "--endpoints", address).Trim());
            node.Kill();
        }

        using var dev = Start(lutra, "dev", "--nodes", "3");
        await dev.StandardInput.WriteLineAsync("put name otter");
        await dev.StandardInput.WriteLineAsync("get name");
        await dev.StandardInput.WriteLineAsync("exit");
        var output = await dev.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(3));
        Assert.Contains("otter", output, StringComparison.Ordinal);
        await dev.WaitForExitAsync();
        Assert.Equal(0, dev.ExitCode);
    }

    [Fact]
    public void A_program_embeds_a_node_by_its_package()
    {
        var packages = PackageFolder.Require();
        File.WriteAllText(Path.Combine(folder, "Program.cs"), """
            using Lutra;
            await using var node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = "data" });
            await node.WaitUntilReadyAsync();
            await node.PutAsync("name", "otter");
            Console.WriteLine(System.Text.Encoding.UTF8.GetString((await node.GetAsync("name"))!.Value.Span));
            """);
        File.WriteAllText(Path.Combine(folder, "App.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Lutra.Node" Version="{Version(packages)}" />
              </ItemGroup>
            </Project>
            """);
        Sources(packages);
        Run("dotnet", "build", "App.csproj", "--output", "app");
        Assert.Equal("otter", Run("dotnet", Path.Combine("app", "App.dll")).Trim());

        // The node's runtime settings come with its package; ASP.NET does not.
        var settings = File.ReadAllText(Path.Combine(folder, "app", "App.runtimeconfig.json"));
        Assert.Contains("UnfairSemaphoreSpinLimit", settings, StringComparison.Ordinal);
        Assert.DoesNotContain("AspNetCore", settings, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private static string Version(string packages) =>
        Assert.Single(Directory.GetFiles(packages, "lutra.*.nupkg").Select(file => PointerPackage().Match(Path.GetFileName(file))), match => match.Success).Groups[1].Value;

    /// <summary>NuGet's settings: the folder of packages, then the sources of this machine.</summary>
    private string Sources(string packages)
    {
        var file = Path.Combine(folder, "nuget.config");
        File.WriteAllText(file, $"""
            <?xml version="1.0" encoding="utf-8"?>
            <configuration>
              <packageSources>
                <add key="packed" value="{packages}" />
              </packageSources>
            </configuration>
            """);
        return file;
    }

    private string Run(string program, params string[] arguments)
    {
        using var process = Start(program, arguments);
        process.StandardInput.Close();
        var errors = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}\n{output}\n{errors.GetAwaiter().GetResult()}");
        return output;
    }

    private Process Start(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = folder, RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["NUGET_PACKAGES"] = Path.Combine(folder, "cache");
        start.Environment["LUTRA_ENDPOINTS"] = "";
        return Process.Start(start)!;
    }

    private static async Task UntilAsync(Process node, string text)
    {
        while (await node.StandardError.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(2)) is { } line)
        {
            if (line.Contains(text, StringComparison.Ordinal))
                return;
        }

        Assert.Fail($"The node ended before it said '{text}'.");
    }

    [GeneratedRegex(@"^lutra\.(\d+\.\d+\.\d+.*)\.nupkg$", RegexOptions.IgnoreCase)]
    private static partial Regex PointerPackage();
}
