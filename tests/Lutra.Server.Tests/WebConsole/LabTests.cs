using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.WebConsole;

/// <summary>The folder of the lab at <c>/lab</c>.</summary>
public sealed class LabTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-lab-tests-").FullName;
    private readonly string lab;

    public LabTests()
    {
        lab = Path.Combine(folder, "lab");
        Directory.CreateDirectory(Path.Combine(lab, "_framework"));
        File.WriteAllText(Path.Combine(folder, "secret.js"), "secret");
        File.WriteAllText(Path.Combine(lab, "index.html"), "the page");
        File.WriteAllText(Path.Combine(lab, "notes.txt"), "no part of it");
        File.WriteAllText(Path.Combine(lab, "_framework", "core.wasm"), "plain");
        File.WriteAllText(Path.Combine(lab, "_framework", "core.wasm.br"), "small");
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Its_files_are_served_and_may_run_WebAssembly()
    {
        await using var server = await RunningServer.StartAsync(options => options with { LabDirectory = lab });

        Assert.Equal("lab/", (await server.SendAsync("GET", "/lab")).Headers["Location"]);
        var page = await server.SendAsync("GET", "/lab/");
        Assert.Equal("the page", page.Text);
        Assert.Contains("script-src 'self' 'wasm-unsafe-eval';", page.Headers["Content-Security-Policy"], StringComparison.Ordinal);
        Assert.Equal("nosniff", page.Headers["X-Content-Type-Options"]);

        var plain = await server.SendAsync("GET", "/lab/_framework/core.wasm");
        Assert.Equal(("plain", "application/wasm"), (plain.Text, plain.Headers["Content-Type"]));
        var small = await server.SendAsync("GET", "/lab/_framework/core.wasm", "Accept-Encoding: gzip, br\r\n");
        Assert.Equal(("small", "br"), (small.Text, small.Headers["Content-Encoding"]));
        Assert.Equal(304, (await server.SendAsync("GET", "/lab/", $"If-None-Match: {page.Headers["ETag"]}\r\n")).Status);
        Assert.Empty((await server.SendAsync("HEAD", "/lab/")).Body);
    }

    [Theory]
    [InlineData("/lab/notes.txt")]
    [InlineData("/lab/_framework")]
    [InlineData("/lab/_framework/core.wasm.br")]
    [InlineData("/lab/../secret.js")]
    [InlineData("/lab/%2e%2e/secret.js")]
    [InlineData("/lab/..%2fsecret.js")]
    [InlineData("/lab/_framework/../../secret.js")]
    [InlineData("/lab//index.html")]
    public async Task Nothing_else_is_served(string path)
    {
        await using var server = await RunningServer.StartAsync(options => options with { LabDirectory = lab });

        Assert.Equal(404, (await server.SendAsync("GET", path)).Status);
    }

    [Fact]
    public async Task It_is_there_only_where_the_console_is()
    {
        await using var without = await RunningServer.StartAsync();
        Assert.Equal(404, (await without.SendAsync("GET", "/lab/")).Status);
        await using var closed = await RunningServer.StartAsync(options => options with { LabDirectory = lab, Console = false });
        Assert.Equal(404, (await closed.SendAsync("GET", "/lab/")).Status);
        await using var open = await RunningServer.StartAsync(options => options with { LabDirectory = lab, Address = "0.0.0.0:0", InsecureListen = true });
        Assert.Equal(200, (await open.SendAsync("GET", "/lab/")).Status);
        Assert.Equal(403, (await RawHttp.SendAsync(open.Port, "GET", "/lab/", host: "10.0.0.7")).Status);
    }

    [Fact]
    public async Task A_folder_without_a_lab_is_refused()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => RunningServer.StartAsync(options => options with { LabDirectory = folder }));
    }
}
