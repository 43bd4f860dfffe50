namespace Lutra.Cli.Tests;

/// <summary>The only cluster of real processes in plain <c>dotnet test</c>. Lutra.Acceptance has the others.</summary>
public sealed class SmokeTests
{
    [Fact]
    public async Task Three_processes_replicate_survive_a_killed_leader_and_take_it_back()
    {
        await using var cluster = await RealCluster.StartAsync(3);
        Assert.Equal("OK", await LutraProcess.LineAsync("put", "before", "otter", "--server", cluster.Address(0)));

        var killed = await cluster.LeaderAsync();
        cluster.Process(killed).Kill();
        await cluster.ClientOf(await cluster.LeaderAsync()).PutAsync("after", "beaver");

        cluster.Start(killed);
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Accept.ParseAdd("application/octet-stream");
        for (var node = 0; node < cluster.Nodes; node++)
        {
            await cluster.ReadyAsync(node);
            Assert.Equal("otter", await http.GetStringAsync(new Uri(cluster.Urls[node], "key/before")));
            Assert.Equal("beaver", await http.GetStringAsync(new Uri(cluster.Urls[node], "key/after")));
        }
    }
}
