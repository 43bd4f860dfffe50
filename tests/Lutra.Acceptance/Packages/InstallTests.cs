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

    [Theory]
    [InlineData("Grpc")]
    [InlineData("Rest")]
    public async Task A_web_app_uses_the_packages_over_mutual_TLS(string transport)
    {
        using var user = new UserFolder();
        await user.BuildAsync("Web");
        await user.RunAsync([.. LutraProcess.Program, "cert", "init", "1=localhost", "--client=web", "--dir=."]);
        var (address, url) = ($"localhost:{LoopbackPorts.Next()}", $"http://localhost:{LoopbackPorts.Next()}");
        string[] tls = ["--cert-file=1.crt", "--key-file=1.key", "--trusted-ca-file=ca.crt", "--client-cert-auth=true"];
        using var node = user.Start([.. LutraProcess.Program, "serve", $"--addr={address}", .. tls]);
        await node.UntilOutputAsync("is the leader in term");
        using var web = user.Start(
            "dotnet", "Web/bin/Debug/net11.0/Web.dll", $"--urls={url}", $"--store:Endpoints=https://{address}",
            $"--store:Transport={transport}", "--store:CaFile=ca.crt", "--store:CertFile=web.crt", "--store:KeyFile=web.key",
            "--store:AddIdempotencyKeys=true", "--store:Timeout=00:01:00");
        await web.UntilOutputAsync("Application started");

        using var http = new HttpClient { BaseAddress = new Uri(url) };
        await Poll.ValueAsync(() => http.GetStringAsync("setting"), setting => setting == "elected");
        (string, string)[] pages = [("visit", "x"), ("protect", "secret"), ("cache", "otter"), ("watch", "300000"), ("health", "Healthy")];
        foreach (var (path, expected) in pages)
            Assert.Equal(expected, await http.GetStringAsync(path));
        Assert.Equal(("false", "7"), (await http.GetStringAsync("update"), await http.GetStringAsync("sum")));
        web.Terminate();
        await web.ExitedAsync(TimeSpan.FromMinutes(3));
        Assert.True(web.ExitCode == 0, web.Output);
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
    public async Task A_worker_embeds_a_node_without_ASP_NET_Core()
    {
        using var user = new UserFolder();
        await user.BuildAsync("Worker");
        Assert.Equal("otter Healthy", await user.RunAsync("dotnet", "Worker/bin/Debug/net11.0/Worker.dll", "--Lutra:InMemory=true"));
        var settings = File.ReadAllText(user.PathOf("Worker/bin/Debug/net11.0/Worker.runtimeconfig.json"));
        Assert.DoesNotContain("AspNetCore", settings, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_uses_the_packages_of_the_hosted_node_and_of_the_server_together()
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
    public async Task A_library_has_recipes_and_settings_with_only_the_abstractions()
    {
        using var user = new UserFolder();
        await user.BuildAsync("Library");
        var dependencies = File.ReadAllText(user.PathOf("Library/bin/Debug/net11.0/Library.deps.json"));
        Assert.Contains("Lutra.Recipes", dependencies, StringComparison.Ordinal);
        Assert.DoesNotMatch("Lutra.Client|Lutra.Node|IdentityModel|Yaml", dependencies);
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
