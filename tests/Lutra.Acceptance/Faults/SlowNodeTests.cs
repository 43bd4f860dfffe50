using Lutra.Acceptance.Links;
using Lutra.Client;
using Lutra.Client.Grpc;
using Lutra.Client.Rest;

namespace Lutra.Acceptance.Faults;

/// <summary>A leader whose links to its peers become slow, with real threads and sockets.</summary>
[FullTier]
public sealed class SlowNodeTests
{
    private static readonly LinkState Slow = new() { Delay = TimeSpan.FromMilliseconds(200) };

    [Fact]
    public async Task Leadership_and_clients_leave_a_slow_server_and_clients_return()
    {
        await using var cluster = await LinkedCluster.StartAsync(3);
        var slow = await cluster.LeaderAsync();
        var name = cluster.Options.NameOf(slow);
        var options = new LutraClientOptions { Endpoints = [cluster.Url(slow), cluster.Url((slow + 1) % 3)] };
        await using var grpc = new LutraClient(options, new GrpcTransport());
        await using var rest = new LutraClient(options, new RestTransport());
        await cluster.UntilAsync(async () => await NodeOfAsync(grpc) == name && await NodeOfAsync(rest) == name);

        cluster.Weather.Set((from, to) => from == slow || to == slow ? Slow : LinkState.Clear);
        await cluster.UntilAsync(async () => await cluster.LeaderAsync() != slow);
        await cluster.UntilAsync(async () => await NodeOfAsync(grpc) != name && await NodeOfAsync(rest) != name);
        using var http = new HttpClient { BaseAddress = options.Endpoints[1] };
        await UntilSaysAsync(() => http.GetStringAsync("/metrics"), $"lutra_member_slow{{member=\"{name}\",cause=\"link\"}} 1");
        await UntilSaysAsync(() => LutraProcess.LineAsync("doctor", $"--endpoints={cluster.Endpoints}"), $"The links of node {name} ");

        cluster.Weather.Clear();
        await cluster.UntilAsync(async () => await NodeOfAsync(grpc) == name && await NodeOfAsync(rest) == name);

        Task UntilSaysAsync(Func<Task<string>> read, string text) =>
            cluster.UntilAsync(async () => (await read()).Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_embedded_leader_hands_over()
    {
        // Only its proxies are used.
        await using var links = new LinkedCluster(new(3));
        await using var first = await StartAsync(0);
        await using var second = await StartAsync(1);
        await using var third = await StartAsync(2);
        LutraNode[] nodes = [first, second, third];
        var slow = -1;
        await Poll.UntilAsync(() => (slow = Leader()) >= 0);

        links.Weather.Set((from, to) => from == slow || to == slow ? Slow : LinkState.Clear);
        await Poll.UntilAsync(() => Leader() is >= 0 and var leader && leader != slow);

        int Leader() => Array.FindIndex(nodes, node => node.Standing is { Role: NodeRole.Leader });

        async Task<LutraNode> StartAsync(int node) => await LutraNode.StartAsync(new LutraNodeOptions
        {
            Label = links.Options.NameOf(node),
            Directory = links.Folder,
            Address = links.PeerAddress(node),
            Peers = [.. links.All.Select(links.PeerAddress)],
            ListenForPeers = true,
            PeerListenAddress = links.Address(node),
        });
    }

    private static async Task<string> NodeOfAsync(LutraClient client)
    {
        await client.GetAsync("name");
        return (await client.StatusAsync()).Label;
    }
}
