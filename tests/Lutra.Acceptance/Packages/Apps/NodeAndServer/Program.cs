using Lutra;
using Lutra.Server.Rest;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.ClearProviders();
builder.AddLutraNode();
await using var app = builder.Build();
var node = app.Services.GetRequiredService<LutraNode>();
app.MapLutra(node).AllowAnonymous();
await app.StartAsync();
await node.WaitUntilReadyAsync();
await node.PutAsync("name", "otter");

// One package serves the application's address, and the other the node's.
using var http = new HttpClient();
foreach (var url in new[] { app.Urls.Single(), $"http://{app.Configuration["Lutra:ClientAddress"]}" })
    Console.WriteLine(await http.GetStringAsync($"{url}/key/name"));
await app.StopAsync();
