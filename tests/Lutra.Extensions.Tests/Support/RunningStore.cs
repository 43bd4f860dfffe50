using System.Text;
using Lutra.Client;
using Lutra.Extensions.Tests.Support;
using Lutra.Server;

[assembly: AssemblyFixture(typeof(RunningStore))]

namespace Lutra.Extensions.Tests.Support;

/// <summary>A node with a server for all tests of this project. Each test uses its own keys.</summary>
public sealed class RunningStore : IAsyncLifetime
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-extensions-").FullName;
    private LutraServer? server;

    public LutraNode Node { get; private set; } = null!;

    /// <summary>The server's address, as <c>localhost:port</c>.</summary>
    public string Address => $"localhost:{server!.Address.Port}";

    public async ValueTask InitializeAsync()
    {
        Node = await LutraNode.StartAsync(new LutraNodeOptions { Directory = folder, SegmentSizeBytes = 4 * 1024 * 1024 });
        await Node.WaitUntilReadyAsync();
        server = await LutraServer.StartAsync(Node, new LutraServerOptions { Address = "localhost:0" });
    }

    public LutraClient Connect(LutraTransport transport = LutraTransport.Grpc) => PatientClient.Connect(Address, transport);

    /// <summary>Replaces all accounts, so only for a store that one class of tests has to itself.</summary>
    public async Task SetQuotaAsync(string prefix, long bytes)
    {
        using var http = new HttpClient();
        var json = $$"""{"quotas":[{"prefix":"{{prefix}}","bytes":{{bytes}}}]}""";
        using var quotas = new StringContent(json, Encoding.UTF8, "application/json");
        (await http.PutAsync($"http://{Address}/auth/accounts", quotas)).EnsureSuccessStatusCode();
        await Poll.UntilAsync(() => Node.Host.QuotaUses.Any(use => use.Quota.Prefix == prefix));
    }

    public async ValueTask DisposeAsync()
    {
        if (server is not null)
            await server.DisposeAsync();
        await Node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }
}
