using Lutra.Acceptance.Packages;

namespace Lutra.Acceptance.Platforms;

/// <summary>The client and the host extensions on .NET 8. LUTRA_DOTNET8 names a <c>dotnet</c> that has ASP.NET Core 8.</summary>
public sealed class Net8Tests
{
    [Fact]
    public Task The_client_and_the_host_extensions_compile() => BuildAsync("src/Lutra.Extensions.Hosting");

    [Fact]
    [FullTier]
    public async Task The_tests_of_the_client_pass()
    {
        var dotnet = RequireRuntime();
        await BuildAsync("tests/Lutra.Client.Tests");
        var output = await LutraProcess.SucceedAsync(dotnet, Path.Combine(Repository.Root(), "tests/Lutra.Client.Tests/bin/Debug/net8.0/Lutra.Client.Tests.dll"));
        Assert.Matches(@"(?s)\.NET 8\..*Total: \d{3}", output);
    }

    [Theory]
    [FullTier]
    [InlineData("Grpc")]
    [InlineData("Rest")]
    public async Task A_web_app_uses_the_packages_over_mutual_TLS(string transport)
    {
        var dotnet = RequireRuntime();
        using var user = new UserFolder();
        await user.BuildAsync("Web");
        await user.RunAsync([.. LutraProcess.Program, "cert", "init", "1=localhost", "--client=web", "--dir=."]);
        var (address, url) = ($"localhost:{LoopbackPorts.Next()}", $"http://localhost:{LoopbackPorts.Next()}");
        using var node = user.Start(
            [.. LutraProcess.Program, "serve", $"--addr={address}", "--cert-file=1.crt", "--key-file=1.key", "--trusted-ca-file=ca.crt", "--client-cert-auth=true"]);
        await node.UntilOutputAsync("is the leader in term");
        using var web = user.Start(
            dotnet, "Web/bin/Debug/net8.0/Web.dll", $"--urls={url}", $"--store:Endpoints=https://{address}", $"--store:Transport={transport}",
            "--store:CaFile=ca.crt", "--store:CertFile=web.crt", "--store:KeyFile=web.key", "--store:AddIdempotencyKeys=true", "--store:Timeout=00:01:00");
        await web.UntilOutputAsync("Application started");

        using var http = new HttpClient { BaseAddress = new Uri(url) };
        await Poll.ValueAsync(() => http.GetStringAsync("setting"), setting => setting == "elected");
        foreach (var (path, expected) in new[] { ("runtime", "8"), ("visit", "x"), ("protect", "secret"), ("cache", "otter"), ("watch", "300000"), ("health", "Healthy") })
            Assert.Equal(expected, await http.GetStringAsync(path));
        Assert.Equal(("false", "7"), (await http.GetStringAsync("update"), await http.GetStringAsync("sum")));
        web.Terminate();
        await web.ExitedAsync(TimeSpan.FromMinutes(3));
        Assert.True(web.ExitCode == 0, web.Output);
    }

    private static Task<string> BuildAsync(string project) => LutraProcess.SucceedAsync(
        "dotnet", "build", Path.Combine(Repository.Root(), project), "-p:Net8=true", "-p:RunAnalyzers=false", "-nodeReuse:false");

    private static string RequireRuntime()
    {
        var dotnet = Environment.GetEnvironmentVariable("LUTRA_DOTNET8") ?? "";
        if (!File.Exists(dotnet))
            Tools.Missing("LUTRA_DOTNET8 names no dotnet program with the .NET 8 runtime", "dotnet8");
        return dotnet;
    }
}
