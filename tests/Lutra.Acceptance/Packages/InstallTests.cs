using System.Runtime.InteropServices;
using Lutra.Acceptance.S3;

namespace Lutra.Acceptance.Packages;

/// <summary>Installs what <c>./pack</c> made as a new user would.</summary>
[FullTier]
public sealed class InstallTests
{
    [Fact]
    public async Task The_tool_installs_and_runs_a_node_a_put_a_get_and_a_cluster()
    {
        using var user = new UserFolder();
        await user.RunAsync("dotnet", "tool", "install", "lutra", "--tool-path", "tools", "--version", user.Version, "--configfile", "nuget.config");
        var lutra = user.PathOf("tools/lutra");

        // The package for this machine contains only a native program.
        if (OperatingSystem.IsLinux() && RuntimeInformation.OSArchitecture == Architecture.X64)
            Assert.Empty(Directory.GetFiles(user.PathOf("tools"), "lutra.dll", SearchOption.AllDirectories));

        var address = $"localhost:{LoopbackPorts.Next()}";
        using (var node = user.Start(lutra, "serve", "--addr", address, "--dir", "data"))
        {
            await node.UntilOutputAsync("is the leader in term");
            Assert.Equal("OK", await user.RunAsync(lutra, "put", "name", "otter", "--endpoints", address));
            Assert.Equal("otter", await user.RunAsync(lutra, "get", "name", "--endpoints", address));
        }

        using var dev = user.Start(lutra, "dev", "--nodes", "3");
        await dev.WriteAsync("put name otter\nget name\nexit\n");
        await dev.ExitedAsync(TimeSpan.FromMinutes(3));
        Assert.Contains("otter", dev.Output, StringComparison.Ordinal);
        Assert.Equal(0, dev.ExitCode);
    }

    [Fact]
    public async Task A_project_for_an_older_runtime_is_told_that_the_node_needs_a_newer_one()
    {
        using var user = new UserFolder();
        File.WriteAllText(user.PathOf("Older.csproj"), """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net8.0</TargetFramework></PropertyGroup>
              <ItemGroup><PackageReference Include="Lutra.Node" Version="$(LutraVersion)" /></ItemGroup>
            </Project>
            """);
        using var restore = user.Start("dotnet", "restore", "--disable-build-servers");
        await restore.ExitedAsync(TimeSpan.FromMinutes(3));
        Assert.Matches(@"NU1202: Package Lutra\.Node .*net11\.0", restore.Output);
    }

    [Fact]
    public async Task A_program_embeds_a_node_by_its_package()
    {
        using var user = new UserFolder();
        await user.BuildAsync("Node");
        Assert.Equal("otter", await user.RunAsync("dotnet", "Node/bin/Debug/net11.0/Node.dll"));

        // The package changes no runtime setting, and does not bring ASP.NET.
        var settings = File.ReadAllText(user.PathOf("Node/bin/Debug/net11.0/Node.runtimeconfig.json"));
        Assert.DoesNotContain("UnfairSemaphoreSpinLimit", settings, StringComparison.Ordinal);
        Assert.DoesNotContain("AspNetCore", settings, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(user.PathOf("Node/bin/Debug/net11.0"), "AWSSDK.*"));

        // "dotnet watch" ignores these.
        var excluded = await user.RunAsync("dotnet", "msbuild", "Node", "-getProperty:DefaultItemExcludes");
        Assert.Contains("lutra-data/**", excluded, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_with_old_packages_restores_and_runs()
    {
        using var user = new UserFolder();
        await user.BuildAsync("Worker");
        Assert.Equal("otter Healthy", await user.RunAsync("dotnet", "Worker/bin/Debug/net11.0/Worker.dll", "--Lutra:InMemory=true"));
    }

    [Fact]
    public async Task A_program_uses_both_packages_that_contain_the_server()
    {
        using var user = new UserFolder();
        await user.BuildAsync("NodeAndServer");
        await user.RunAsync("dotnet", "publish", "NodeAndServer", "--output", "published", "--disable-build-servers");
        foreach (var folder in new[] { "NodeAndServer/bin/Debug/net11.0", "published" })
        {
            var output = await user.RunAsync(
                "dotnet", $"{folder}/NodeAndServer.dll", $"--urls=http://127.0.0.1:{LoopbackPorts.Next()}",
                $"--Lutra:ClientAddress=127.0.0.1:{LoopbackPorts.Next()}", $"--Lutra:Directory={user.PathOf(folder)}/data",
                "--Lutra:Alone=true");
            Assert.Equal(2, output.Split('\n').Count(response => response.Contains("otter", StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task A_program_backs_up_to_S3_by_its_package()
    {
        using var user = new UserFolder();
        using var minio = await Minio.StartAsync();
        await user.BuildAsync("Backup");
        string[] settings = ["--environment=Development", "--Lutra:Backup:Destination=s3://bucket/prefix"];
        string[] export = [.. minio.With(), .. LutraProcess.Program, "backup", "export", "s3://bucket/prefix"];
        using var app = user.Start([.. minio.With(), "dotnet", "Backup/bin/Debug/net11.0/Backup.dll", .. settings]);
        await Poll.UntilAsync(CanExportAsync, () => app.Output);
        app.EndInput();
        await app.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.Equal(0, app.ExitCode);
        Assert.Contains("otter", await user.RunAsync(export), StringComparison.Ordinal);

        async Task<bool> CanExportAsync()
        {
            using var attempt = user.Start(export);
            await attempt.ExitedAsync(TimeSpan.FromMinutes(2));
            return attempt.ExitCode == 0;
        }
    }
}
