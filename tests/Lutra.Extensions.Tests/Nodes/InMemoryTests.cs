using System.Text.Json;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Nodes;

public sealed class InMemoryTests(RunningStore running)
{
    [Fact]
    public Task Nodes_in_parallel_share_nothing() => Task.WhenAll(Enumerable.Range(0, Tier.Pick(8, full: 100)).Select(async number =>
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await node.PutAsync($"keys/{number}", "otter");
        Assert.Equal($"keys/{number}", (await node.ListAsync("keys/").SingleAsync()).KeyText());
    }));

    [Fact]
    public async Task Data_survives_flushes_merges_and_new_log_segments()
    {
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions { InMemory = true, MemtableBytes = 256 * 1024 });
        var values = Enumerable.Range(0, 200).Select(number => Incompressible.Text((64 * 1024) + number)).ToArray();
        foreach (var (at, value) in values.Index())
            await node.PutAsync($"keys/{at}", value);
        foreach (var (at, value) in values.Index())
            Assert.Equal(value, (await node.GetAsync($"keys/{at}"))!.Text());
    }

    [Fact]
    public async Task The_setting_overrides_the_files_and_ports_of_production()
    {
        var folder = Path.Combine(Path.GetTempPath(), $"lutra-{Guid.NewGuid()}");
        var builder = Hosts.Create(
            ("Lutra:InMemory", "true"), ("Lutra:Directory", folder), ("Lutra:Address", running.Address), ("Lutra:ClientAddress", running.Address),
            ("Lutra:AutoMembership", "true"), ("Lutra:Peers", $"{running.Address},localhost:{LoopbackPorts.Next()}"));
        builder.AddLutraNode();
        using var host = builder.Build();
        await host.StartAsync();
        var store = host.Services.GetRequiredService<ILutraClient>();
        await store.PutAsync("name", "otter");
        Assert.NotEqual(0, await store.SnapshotAsync().CountAsync());
        Assert.False(Directory.Exists(folder));
    }

    [Fact]
    public async Task A_web_endpoint_can_return_a_result_as_JSON()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        Assert.Contains("""{"Value":2""", JsonSerializer.Serialize(await node.PutAsync("name", "otter")), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_with_peers_is_refused() =>
        Assert.Contains("InMemory", Assert.Single(new LutraNodeOptions { InMemory = true, ListenForPeers = true }.Errors()), StringComparison.Ordinal);
}
