using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Browser;

[FullTier]
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class ProxyTests
{
    /// <param name="location">Null: the one in the manual.</param>
    [Theory]
    [InlineData(null)]
    [InlineData("location /lutra/ { proxy_pass http://127.0.0.1:2379/; proxy_set_header Host $host; gzip on; gzip_types *; }")]
    public async Task The_console_saves_behind_nginx_below_a_prefix(string? location)
    {
        Tools.Require("nginx");
        await using var cluster = await RealCluster.StartAsync(1, $"--allowed-hosts={ConsolePage.MappedName}");
        var manual = await File.ReadAllTextAsync(Path.Combine(Repository.Root(), "docs/using/console.md"));
        location ??= manual.Split("```nginx")[1].Split("```")[0];
        var (port, folder) = (LoopbackPorts.Next(), cluster.Folder);
        await File.WriteAllTextAsync($"{folder}/nginx.conf", $$"""
            daemon off; master_process off; pid {{folder}}/nginx.pid; error_log stderr notice; events {}
            http {
                access_log off; gzip_min_length 0;
                {{string.Concat("client_body proxy fastcgi uwsgi scgi".Split(' ').Select(use => $"{use}_temp_path {folder}/temp;"))}}
                server { listen 127.0.0.1:{{port}}; {{location.Replace(":2379", $":{cluster.Urls[0].Port}", StringComparison.Ordinal)}} }
            }
            """);
        using var nginx = LutraProcess.Run(["nginx", "-c", $"{folder}/nginx.conf"]);
        await Poll.UntilAsync(() => File.Exists($"{folder}/nginx.pid"));

        await using var console = await ConsolePage.OpenAsync(new Uri($"http://{ConsolePage.MappedName}:{port}"), "data", site: "lutra");
        await console.Button("New folder").ClickAsync();
        await console.Field("Folder").FillAsync("/shop");
        await console.Button("Next").ClickAsync();
        await console.Field("The folder as JSON").UntilHoldsAsync("{}\n");
        await console.Field("The folder as JSON").FillAsync("""{"name": "otter"}""");
        await console.Button("Review and save …").ClickAsync();
        await console.Button("Save").ClickAsync();
        await Expect(console.Text("Saved.")).ToBeVisibleAsync();
        Assert.Equal("otter", (await cluster.Client.GetAsync("/shop/name"))?.Text());

        const string AddRole = "async () => (await import('./api.js')).change('POST', 'roles', { name: 'r' })";
        await console.Page.EvaluateAsync(AddRole);
        Assert.Contains("r", await cluster.Client.Users.RolesAsync());
    }
}
