using System.Net;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Lutra.Extensions.Tests.Clustering;

public sealed class OrleansTests(RunningStore store)
{
    [Fact]
    public async Task Silos_and_clients_find_each_other()
    {
        using var first = Silo();
        using var second = Silo();
        await first.StartAsync();
        await second.StartAsync();
        var builder = Hosts.Create();
        builder.Services.AddSingleton<ILutraClient>(store.Node);
        builder.UseOrleansClient(client => client.UseLutraClustering().Configure<ClusterOptions>(Name));
        using var visitor = builder.Build();
        await visitor.StartAsync();

        var management = visitor.Services.GetRequiredService<IClusterClient>().GetGrain<IManagementGrain>(0);
        Assert.Equal([SiloStatus.Active, SiloStatus.Active], (await management.GetHosts()).Values);
        await second.StopAsync();
        Assert.Equal([SiloStatus.Active, SiloStatus.Dead], (await management.GetHosts()).Values.Order());
        await visitor.StopAsync();
        await first.StopAsync();
    }

    [Fact]
    [FullTier]
    public async Task The_last_silo_stops_without_a_majority_and_the_cluster_starts_again()
    {
        using var replicas = new Replicas(3);
        var ports = Enumerable.Range(0, 3).Select(_ => LoopbackPorts.Next()).ToArray();
        for (var round = 0; round < 2; round++)
        {
            var silos = ports.Select((port, at) => replicas.Build(at, builder =>
            {
                builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
                builder.UseOrleans(silo => silo.UseLutraClustering().Configure<ClusterOptions>(Name).ConfigureEndpoints(IPAddress.Loopback, port, gatewayPort: 0));
            })).ToArray();
            await Task.WhenAll(silos.Select(silo => silo.StartAsync()));
            foreach (var silo in silos)
                await silo.StopAsync().WaitAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(round + 1, replicas.Log.Lines.Count(line => line.Contains("stops without updating", StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task The_table_refuses_changes_that_others_overtook()
    {
        var table = Table("overtaken");
        await table.InitializeMembershipTableAsync(true);
        await table.InitializeMembershipTableAsync(true);
        var empty = await table.ReadAllAsync();
        var (one, two) = (Entry(1), Entry(2));
        Assert.True(await table.InsertRowAsync(one, empty.Version.Next()));
        Assert.False(await table.InsertRowAsync(two, empty.Version.Next()));
        var after = await table.ReadAllAsync();
        Assert.Equal(1, after.Version.Version);
        Assert.False(await table.InsertRowAsync(one, after.Version.Next()));
        Assert.True(await table.InsertRowAsync(two, after.Version.Next()));

        var row = await table.ReadRowAsync(one.SiloAddress);
        var etag = Assert.Single(row.Members).Item2;
        one.IAmAliveTime = one.IAmAliveTime.AddMinutes(1);
        await table.UpdateIAmAliveAsync(one);
        one.Status = SiloStatus.Dead;
        one.AddSuspector(two.SiloAddress, one.StartTime);
        Assert.True(await table.UpdateRowAsync(one, etag, row.Version.Next()));
        Assert.False(await table.UpdateRowAsync(one, etag, (await table.ReadAllAsync()).Version.Next()));

        var read = Assert.Single((await table.ReadRowAsync(one.SiloAddress)).Members).Item1;
        Assert.Equal(one.ToFullString(), read.ToFullString());
        Assert.Equal(one.IAmAliveTime, read.IAmAliveTime);
        await table.CleanupDefunctSiloEntriesAsync(one.StartTime);
        Assert.Equal(2, (await table.ReadAllAsync()).Members.Count);
        await table.CleanupDefunctSiloEntriesAsync(one.StartTime.AddDays(1));
        Assert.Equal(two.SiloAddress, Assert.Single((await table.ReadAllAsync()).Members).Item1.SiloAddress);
        await table.DeleteMembershipTableEntriesAsync("overtaken");
        Assert.Empty((await table.ReadAllAsync()).Members);
    }

    [Fact]
    public async Task Silos_that_start_together_declare_only_their_predecessors_dead()
    {
        var table = Table("restarted");
        await table.InitializeMembershipTableAsync(true);
        foreach (var (port, generation) in new[] { (1, 1), (2, 1), (3, 1), (3, int.MaxValue), (4, 1) })
            Assert.True(await table.InsertRowAsync(Entry(generation, port), (await table.ReadAllAsync()).Version.Next()));

        IMembershipTable[] successors = [Table("restarted", port: 1), Table("restarted", port: 2), Table("restarted", port: 3)];
        await Task.WhenAll(successors.Select(successor => successor.InitializeMembershipTableAsync(true)));
        var after = await table.ReadAllAsync();
        var dead = after.Members.Where(row => row.Item1.Status == SiloStatus.Dead).Select(row => row.Item1.SiloAddress);
        Assert.Equal([(1, 1), (2, 1), (3, 1)], dead.Select(silo => (silo.Endpoint.Port, silo.Generation)).Order());
        Assert.Equal(8, after.Version.Version);
    }

    private static void Name(ClusterOptions options) => (options.ClusterId, options.ServiceId) = ("farm", "farm");

    private static MembershipEntry Entry(int generation, int port = 11_111) => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Loopback, port, generation),
        Status = SiloStatus.Active,
        HostName = "farm",
        SiloName = $"silo {generation}",
        ProxyPort = 30_000,
        StartTime = new DateTime(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc),
        IAmAliveTime = new DateTime(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc),
    };

    private IHost Silo()
    {
        var builder = Hosts.Create();
        builder.Services.AddSingleton<ILutraClient>(store.Node);
        builder.UseOrleans(silo => silo.UseLutraClustering().Configure<ClusterOptions>(Name)
            .ConfigureEndpoints(IPAddress.Loopback, siloPort: LoopbackPorts.Next(), gatewayPort: LoopbackPorts.Next()));
        return builder.Build();
    }

    private IMembershipTable Table(string cluster, int port = 11_111)
    {
        var builder = Hosts.Create();
        builder.Services.AddSingleton<ILutraClient>(store.Node);
        builder.UseOrleans(silo => silo.UseLutraClustering().Configure<ClusterOptions>(options => options.ClusterId = cluster)
            .ConfigureEndpoints(IPAddress.Loopback, port, gatewayPort: 0));
        return builder.Build().Services.GetRequiredService<IMembershipTable>();
    }
}
