// Starts the application, stops and restarts nodes as the dashboard does, and prints what it sees.
using Microsoft.Extensions.Diagnostics.HealthChecks;

var builder = DistributedApplication.CreateBuilder(args);
var store = builder.AddLutra("store").WithNodes(3);
var web = builder.AddProject<Projects.Web>("web").WithReference(store).WaitFor(store);
web.WithHttpEndpoint().WithHttpHealthCheck("/health").WithEnvironment("store__AddIdempotencyKeys", "true").WithEnvironment("store__Timeout", "00:01:00");
store.WithDataDirectory("data");
var port = int.Parse(builder.Configuration["port"]);
builder.AddLutra("scratch", port).WithOption("max-request-bytes", "1KiB");

await using var app = builder.Build();
if (builder.ExecutionContext.IsPublishMode)
{
    await app.RunAsync();
    return;
}

using var http = new HttpClient();
using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(10));
var resources = app.ResourceNotifications;
await app.StartAsync(patience.Token);
foreach (var name in new[] { "web", "scratch", "store-1", "store-2", "store-3" })
    await resources.WaitForResourceHealthyAsync(name, WaitBehavior.StopOnResourceUnavailable, patience.Token);
using var large = new ByteArrayContent(new byte[2000]) { Headers = { ContentType = new("application/octet-stream") } };
Console.WriteLine($"> too large: {(int)(await http.PutAsync($"http://localhost:{port}/key/a", large)).StatusCode}");
Console.WriteLine($"> temporary: {Directory.GetDirectories(Path.GetTempPath(), "lutra-aspire-*").Length}");
await OpenConsoleAsync("store-1");
await VisitAsync();

await StopAsync("store-1");
await VisitAsync();
await OpenConsoleAsync("store");

await StopAsync("store-2");
await resources.WaitForResourceAsync("store", change => change.Snapshot.HealthStatus == HealthStatus.Unhealthy, patience.Token);
await app.ResourceCommands.ExecuteCommandAsync("store-1", KnownResourceCommands.StartCommand, patience.Token);
await resources.WaitForResourceHealthyAsync("store", patience.Token);
await VisitAsync();
await app.StopAsync();

async Task VisitAsync() => Console.WriteLine($"> visits: {(await http.GetStringAsync($"{web.GetEndpoint("http").Url}/visit")).Length}");

async Task StopAsync(string node)
{
    await app.ResourceCommands.ExecuteCommandAsync(node, KnownResourceCommands.StopCommand, patience.Token);
    await resources.WaitForResourceAsync(node, KnownResourceStates.TerminalStates, patience.Token);
}

async Task OpenConsoleAsync(string name)
{
    var link = (await resources.WaitForResourceHealthyAsync(name, patience.Token)).Snapshot.Urls.Single(url => url.DisplayProperties.DisplayName == "Console");
    Console.WriteLine($"> console: {(await http.GetAsync(link.Url)).EnsureSuccessStatusCode().Content.Headers.ContentType.MediaType}");
}
