using System.Net;
using System.Text.RegularExpressions;
using Lutra.Extensions.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>Runs the examples of the manual from an empty store, in the order of their pages.</summary>
public sealed partial class DotnetPageTests(RunningStore empty) : IClassFixture<RunningStore>
{
    private readonly string url = $"http://localhost:{LoopbackPorts.Next()}";

    private string[] Arguments => [$"--urls={url}", "--Lutra:InMemory=true", "--Logging:LogLevel:Default=Error"];

    [Fact]
    public void Every_line_of_code_in_the_manual_is_in_a_test()
    {
        var root = Repository.Root();
        var apps = Path.Combine(root, "tests", "Lutra.Acceptance", "Packages", "Apps");
        var run = Directory.EnumerateFiles(Path.Combine(root, "tests", "Lutra.Extensions.Tests", "Manual"), "*Page.cs")
            .Concat(Directory.EnumerateFiles(apps, "Program.cs", SearchOption.AllDirectories))
            .Append(Path.Combine(root, "samples", "Shop", "Program.cs"))
            .SelectMany(File.ReadLines).Select(line => line.Trim()).ToHashSet();
        var shown = Directory.EnumerateFiles(Path.Combine(root, "docs"), "*.md", SearchOption.AllDirectories)
            .Append(Path.Combine(root, "README.md"))
            .SelectMany(page => CodeBlock().Matches(File.ReadAllText(page))).SelectMany(block => block.Groups[1].Value.Split('\n')).ToArray();
        Assert.True(shown.Length > 40, $"Only {shown.Length} lines of code were found.");
        Assert.DoesNotContain(shown.Select(line => line.Trim()), line => line != "using Lutra;" && !run.Contains(line));
    }

    [Fact]
    public async Task The_web_app_answers_its_first_request_and_runs_its_leader_service()
    {
        var built = new TaskCompletionSource<WebApplication>(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = Task.Factory.StartNew(() => DotnetPage.WebApp(Arguments, built.SetResult), TaskCreationOptions.LongRunning);
        var app = await await Task.WhenAny(built.Task, running.ContinueWith(_ => (WebApplication)null!, TaskScheduler.Default));
        await Poll.UntilAsync(() => app.Lifetime.ApplicationStarted.IsCancellationRequested);
        using var http = new HttpClient { BaseAddress = new Uri(url) };

        Assert.Equal("nobody", await http.GetStringAsync("name"));
        await DotnetPage.SeedAsync(app);
        Assert.Equal("otter", await http.GetStringAsync("name"));
        Assert.Equal(HttpStatusCode.OK, (await http.PutAsync("name/beaver", null)).StatusCode);
        Assert.Equal("beaver", await http.GetStringAsync("name"));
        var store = app.Services.GetRequiredService<ILutraClient>();
        await Poll.UntilAsync(async () => (await store.GetAsync("order-count"))?.Text() == "0");

        app.Lifetime.StopApplication();
        await running;
    }

    [Fact]
    [CheckTier]
    public async Task A_silo_registers_in_the_node_of_its_app()
    {
        var builder = WebApplication.CreateBuilder(Arguments);
        builder.AddLutraNode();
        DotnetPage.Orleans(builder);
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, LoopbackPorts.Next(), gatewayPort: 0));
        await using var app = builder.Build();
        await app.StartAsync();

        var silos = await app.Services.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0).GetHosts();
        Assert.Equal([SiloStatus.Active], silos.Values);
        Assert.NotEmpty(await app.Services.GetRequiredService<ILutraClient>().ListAsync("orleans/").ToArrayAsync());
        await app.StopAsync();
    }

    [Fact]
    public Task A_test_advances_the_clock() => DotnetPage.TestAsync();

    [Fact]
    public Task A_test_runs_a_scheduled_job() => JobsPage.TestAsync();

    [Fact]
    public async Task A_node_runs_without_a_host()
    {
        var folder = Directory.CreateTempSubdirectory("lutra-manual-").FullName;
        string[] peers = [.. Enumerable.Range(1, 3).Select(id => $"{id}=localhost:{LoopbackPorts.Next()}")];
        using var done = new Barrier(peers.Length);
        await Task.WhenAll(peers.Select(peer => DotnetPage.NodeAsync(
            peer[..1], folder, peer[2..], peers, Replicas.Secret, () => Task.Run(() => done.SignalAndWait(TimeSpan.FromMinutes(1))))));
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task The_client_and_the_services_work()
    {
        await ClientPage.RunAsync(empty.Address);
        await HistoryPage.RunAsync(empty.Node);
        await empty.Node.PutAsync("shop/Mail/Host", "mail0");
        await ServicesPage.RunAsync(WebApplication.CreateBuilder(Arguments), empty.Address, url);
    }

    [GeneratedRegex("```csharp\n(.*?)\n```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();
}
