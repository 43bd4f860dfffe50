using System.Collections.Immutable;
using Lutra.Cli.Commands.Dev.Network;
using Lutra.Client;
using Lutra.Storage.Files;

namespace Lutra.Cli.Commands.Dev;

/// <summary>The nodes of <c>lutra dev</c>, the proxies between them, and clients for them.</summary>
internal sealed class DevCluster : IAsyncDisposable
{
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(6);

    private readonly DevPlan plan;
    private readonly string[] allowedHosts;
    private readonly DevNetwork proxies = new();
    private readonly List<LutraClient> retired = [];
    private volatile ImmutableSortedDictionary<int, DevNode> nodes = ImmutableSortedDictionary<int, DevNode>.Empty;
    private volatile ImmutableSortedDictionary<int, LutraClient> clients = ImmutableSortedDictionary<int, LutraClient>.Empty;

    private DevCluster(string folder, DevPlan plan, string[] allowedHosts)
    {
        Folder = folder;
        this.plan = plan;
        this.allowedHosts = allowedHosts;
        foreach (var member in plan.Members)
            CreateNode(member);
        Client = ForAll();
    }

    public string Folder { get; }

    public IEnumerable<DevNode> Nodes => nodes.Values;

    /// <summary>A client for all nodes. Replaced when members are added or removed.</summary>
    public LutraClient Client { get; private set; }

    /// <param name="count">The number of nodes. Null: as many as the folder holds, or three.</param>
    /// <exception cref="IOException">The folder or the ports cannot be used.</exception>
    public static async Task<DevCluster> StartAsync(string folder, int? count, string[] allowedHosts)
    {
        folder = Path.GetFullPath(folder);
        GitIgnore.CreateDataFolder(folder, "/node*.log");
        var cluster = new DevCluster(folder, DevPlan.Open(folder, count), allowedHosts);
        try
        {
            foreach (var node in cluster.Nodes)
            {
                cluster.proxies.Connect(node.Member);
                node.Start();
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public DevNode? Find(string number) => nodes.Values.FirstOrDefault(node => $"{node.Number}" == number);

    public bool IsCut(DevNode node) => proxies.IsCut(node.Number);

    /// <summary>Blocks all traffic between this node and its peers. Clients can still reach it.</summary>
    public void Cut(DevNode node) => proxies.Cut(node.Number);

    public void Slow(DevNode node, int millis) => proxies.Slow(node.Number, millis);

    public void Heal(DevNode node) => proxies.Heal(node.Number);

    /// <summary>Shuts a node down gracefully, so it transfers leadership first.</summary>
    public static Task<bool> StopAsync(DevNode node) => node.StopAsync(StopPatience);

    /// <summary>Starts a new node that joins the cluster.</summary>
    /// <exception cref="IOException">The maximum number of nodes is reached, or no ports are free.</exception>
    public DevNode Add()
    {
        var node = CreateNode(plan.Add());
        proxies.Connect(node.Member);
        node.Start();
        Reconnect();
        return node;
    }

    /// <summary>Removes a node from the cluster and ends its process.</summary>
    /// <exception cref="LutraException">The cluster refuses the change.</exception>
    public async Task RemoveAsync(DevNode node, CancellationToken cancellationToken)
    {
        try
        {
            await Client.ChangeMembersAsync(new RemoveMember($"{node.Number}"), cancellationToken);
        }
        catch (LutraException fault) when (fault.Error == LutraError.MemberNotFound && !node.IsRunning)
        {
            // Another command has removed it. A node that is running may instead be about to join.
        }

        // A removed node stops by itself, unless it is cut off or not running.
        await node.EndAsync(StopPatience);
        proxies.Disconnect(node.Number);
        plan.Remove(node.Number);
        nodes = nodes.Remove(node.Number);
        node.Dispose();
        retired.Add(clients[node.Number]);
        clients = clients.Remove(node.Number);
        Reconnect();
    }

    public async Task<DevNodeState> StateAsync(DevNode node, CancellationToken cancellationToken)
    {
        var isCut = IsCut(node);
        if (!node.IsRunning || !clients.TryGetValue(node.Number, out var client))
            return new DevNodeState(node, isCut, null);
        try
        {
            return new DevNodeState(node, isCut, await client.StatusAsync(cancellationToken), proxies.DelayOf(node.Number) > 0);
        }
        catch (LutraException)
        {
            return new DevNodeState(node, isCut, null);
        }
    }

    public async Task<DevNodeState[]> StatesAsync(CancellationToken cancellationToken) =>
        await Task.WhenAll(Nodes.Select(node => StateAsync(node, cancellationToken)));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(node => node.StopAsync(StopPatience)));
        proxies.Dispose();
        foreach (var node in Nodes)
            node.Dispose();
        foreach (var client in clients.Values.Append(Client).Concat(retired))
            await client.DisposeAsync();
    }

    private DevNode CreateNode(DevMember member)
    {
        var peers = member.IsFounder ? plan.FounderAddresses : string.Join(',', plan.Members.Where(other => other != member).Select(other => other.PeerAddress));
        var node = new DevNode(member, Folder, peers, allowedHosts);
        nodes = nodes.Add(member.Number, node);
        clients = clients.Add(
            member.Number, new LutraClient(new LutraClientOptions { Endpoints = [Endpoints.Parse(member.ClientAddress)], Timeout = TimeSpan.FromSeconds(1) }));
        return node;
    }

    // The old client may still carry a watch.
    private void Reconnect()
    {
        retired.Add(Client);
        Client = ForAll();
    }

    private LutraClient ForAll() => new(new LutraClientOptions { Endpoints = [.. Nodes.Select(node => Endpoints.Parse(node.Address))] });
}
