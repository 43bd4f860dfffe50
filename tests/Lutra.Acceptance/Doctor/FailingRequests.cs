using System.Net.Sockets;
using Lutra.Acceptance.Processes;
using Lutra.Client;

namespace Lutra.Acceptance.Doctor;

/// <summary>The scenarios of <see cref="TroubleshootingTests"/> in which requests fail.</summary>
internal static class FailingRequests
{
    public static async Task NoMajorityAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        cluster[2].Kill();
        cluster[3].Kill();
        Assert.Contains("These nodes are not: 2, 3.", (await cluster.FindsAsync("There is no leader")).Advice, StringComparison.Ordinal);
        Assert.Equal(1, (await LutraProcess.RunAsync("doctor", $"--endpoints={cluster.Address(1)}")).ExitCode);
        await cluster.RunAsPrintedAsync("lutra get healthy --local");

        cluster.Start(2);
        cluster.Start(3);
        await cluster.HealthyAsync();
    }

    public static async Task UnknownOutcomeAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync(3, ClusterOptions.StableLeader);
        await using var hasty = new LutraClient(new() { Endpoints = [cluster.Url(1)], Timeout = TimeSpan.FromSeconds(2) });
        await Poll.UntilAsync(async () => await hasty.GetAsync("healthy") is not null);
        var (put, once) = (new PutOperation("key"u8.ToArray(), "value"u8.ToArray()), new WriteOptions("once"));
        cluster[2].Pause();
        cluster[3].Pause();
        var failure = await Assert.ThrowsAsync<LutraException>(async () => await hasty.PutAsync(put, once));
        Assert.Equal(LutraError.OutcomeUnknown, failure.Error);
        await cluster.FindsAsync("Node 2 is (connected, but slow|unreachable)");

        cluster[2].Continue();
        cluster[3].Continue();
        await cluster.HealthyAsync();
        await cluster.Client(1).PutAsync(put, once);
        Assert.Equal(1, (await cluster.Client(1).GetAsync("key"))?.Version);
    }

    public static async Task FullDiskAsync()
    {
        using var disk = SmallDisk.Mount(megabytes: 4096);
        await using var cluster = new DoctorCluster();
        Directory.CreateSymbolicLink(cluster.DirectoryOf(3), disk.Path);
        await cluster.StartAllAsync("--segment-size=4MiB");
        await cluster.LeadWithFirstAsync();

        disk.Resize(megabytes: disk.UsedMegabytes + 1);
        Assert.StartsWith("Writes continue", (await cluster.FindsAsync("The disk of node 3 is full")).Advice, StringComparison.Ordinal);
        await cluster.Client(1).PutAsync("key", "value");

        disk.Resize(megabytes: 4096);
        await cluster.HealthyAsync();
    }

    public static async Task QuotaAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync(3, "--quota=2MiB", "--auto-compaction-retention=0");
        var refusal = await Assert.ThrowsAsync<LutraException>(() => OverwriteAsync(cluster.Client(1), count: 100, sizeBytes: 300_000));
        Assert.Equal(LutraError.NoSpace, refusal.Error);
        foreach (var node in cluster.Nodes)
            await Poll.UntilAsync(async () => (await cluster.Client(node).StatusAsync()).OutOfSpace);
        var finding = await cluster.FindsAsync("its quota is 2 MiB");
        Assert.Equal("problem", Assert.Single(await cluster.FindingsAsync()).Level);

        await cluster.RunAsPrintedAsync(finding.Command);
        await cluster.HealthyAsync();
    }

    public static async Task PrefixQuotaAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync(1, "--auto-compaction-size=1GiB");
        var client = cluster.Client(1);
        await client.PutAsync("shop/name", "otter");
        using var quota = new StringContent("""{"quotas":[{"prefix":"shop/","bytes":10}]}""", null, "application/json");
        using var response = await cluster.Http().PutAsync(new Uri(cluster.Url(1), "/auth/accounts"), quota);
        response.EnsureSuccessStatusCode();
        var refusal = await Assert.ThrowsAsync<LutraException>(async () => await client.PutAsync("shop/more", "otter"));
        Assert.Equal(LutraError.QuotaExceeded, refusal.Error);
        Assert.Equal("problem", (await cluster.FindsAsync("shop/")).Level);

        await client.DeleteAsync("shop/name");
        await cluster.HealthyAsync();
        await client.PutAsync("shop/more", "otter");
    }

    public static async Task AlarmAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync(1);
        using var raise = new StringContent("""{"action":"ACTIVATE","memberID":"1","alarm":"CORRUPT"}""");
        using var response = await cluster.Http().PostAsync(new Uri(cluster.Url(1), "/v3/maintenance/alarm"), raise);
        response.EnsureSuccessStatusCode();

        // On a terminal, the command asks for confirmation.
        await cluster.RunAsPrintedAsync((await cluster.FindsAsync("The alarm CORRUPT is active")).Command + " --yes");
        await cluster.HealthyAsync();
    }

    public static async Task OverloadAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync(1, "--memory-limit=256MiB");

        // On a busy machine the writes of one burst can arrive too slowly to overload the node.
        await Poll.UntilAsync(async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => OverwriteAsync(cluster.Client(1), count: 1, sizeBytes: 1_000_000)));
            return (await cluster.FindingsAsync()).Any(finding => finding.Text.Contains("throttled", StringComparison.Ordinal));
        });
        Assert.EndsWith("raise --memory-limit.", (await cluster.FindsAsync("throttled")).Advice, StringComparison.Ordinal);

        // Without a retention, doctor would rightly warn of the history that several bursts leave.
        cluster.Start(1, "--memory-limit=2GiB", "--auto-compaction-retention=1h");
        await cluster.HealthyAsync();
    }

    public static async Task ConnectionLimitAsync()
    {
        const int OpenFiles = 700, Connections = 200;
        await using var cluster = await DoctorCluster.StartAsync();
        cluster.StartUnder(["sh", "-c", $"ulimit -n {OpenFiles}; exec \"$@\"", "sh"], 3);
        await cluster.HealthyAsync();
        TcpClient[] idle = [.. Enumerable.Range(0, Connections).Select(_ => new TcpClient())];
        try
        {
            foreach (var connection in idle)
            {
                await connection.ConnectAsync("127.0.0.1", cluster.Url(3).Port);
                await connection.GetStream().WriteAsync("GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
            }

            var finding = await cluster.FindsAsync($"Node 3: There are .* client connections, and the limit is {Connections}");
            Assert.Contains("open file limit", finding.Advice, StringComparison.Ordinal);

            cluster.Start(3);
            await cluster.HealthyAsync();
        }
        finally
        {
            foreach (var connection in idle)
                connection.Dispose();
        }
    }

    /// <summary>Writes one key again and again, which leaves old versions.</summary>
    public static async Task OverwriteAsync(ILutraClient client, int count, int sizeBytes)
    {
        for (; count > 0; count--)
            await client.PutAsync(new PutOperation("large"u8.ToArray(), Incompressible.Bytes(sizeBytes)));
    }
}
