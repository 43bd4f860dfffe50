using System.Diagnostics.Metrics;
using Lutra.Extensions.Tests.Support;
using Lutra.Tls;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Tests.Nodes;

/// <summary>What a hosted node finds in itself reaches its log, its gauge and its health check.</summary>
[CheckTier]
public sealed class NodeFindingTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-findings-").FullName;
    private readonly CertificateAuthority ca = CertificateAuthority.Create("ca", DateTimeOffset.UtcNow.AddDays(-10), TimeSpan.FromDays(99));
    private readonly string label = $"n{Guid.NewGuid():N}"[..12];
    private readonly ListLoggerProvider log = new();

    public void Dispose()
    {
        ca.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backup_that_has_stopped_degrades_its_node_but_no_client_until_it_works_again(bool hasServer)
    {
        var address = hasServer ? $"localhost:{LoopbackPorts.Next()}" : null;
        using var host = await StartAsync("data", address);
        var node = await BackedUpAsync(host);
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(host)).Status);

        Directory.Move($"{folder}/backup", $"{folder}/unmounted");
        await node.PutAsync("name", "beaver");
        await DegradedAsync(host, "does not exist. Check the path");
        Assert.Equal(1, Gauge("backup_failing"));
        await Poll.UntilAsync(() => log.Lines.Any(line => line.StartsWith("Lutra.Node: The backup is failing", StringComparison.Ordinal)));
        Assert.Single(log.Lines, line => line.StartsWith("Lutra.Node: The backup is failing", StringComparison.Ordinal));
        if (hasServer)
            Assert.Equal(HealthStatus.Healthy, (await HealthAsync(host, "remote")).Status);

        Directory.Move($"{folder}/unmounted", $"{folder}/backup");
        await Poll.UntilAsync(async () => (await HealthAsync(host)).Status == HealthStatus.Healthy);
        Assert.Equal(0, Gauge("backup_failing"));
        await host.StopAsync();
        Assert.Null(Gauge("backup_failing"));
    }

    [Fact]
    public async Task A_node_without_data_waits_beside_its_backup_and_says_why()
    {
        using (var lost = await StartAsync("lost", address: null))
            await BackedUpAsync(lost);

        using var host = await StartAsync("empty", address: null);
        var node = host.Services.GetRequiredService<LutraNode>();
        await Poll.UntilAsync(
            async () => (await node.StatusAsync()).Waiting.Any(line => line.Contains("old backup aside", StringComparison.Ordinal)));
        Assert.Null(node.Standing);
    }

    [Fact]
    public async Task Elections_restarts_and_a_renewal_degrade_nothing_but_a_certificate_that_expires_does()
    {
        using var replicas = new Replicas(3);
        Issue(ageDays: 0);
        var hosts = await replicas.StartAsync((_, builder) => UseCertificates(builder));
        for (var at = 0; at < hosts.Length; at++)
        {
            await Task.WhenAll(hosts.Select(host => host.Services.GetRequiredService<LutraNode>().WaitUntilReadyAsync()));
            await hosts[at].StopAsync();
            hosts[at] = replicas.Build(at, UseCertificates);
            await hosts[at].StartAsync();
        }

        Issue(ageDays: 0);
        var node = hosts[0].Services.GetRequiredService<LutraNode>();
        await Poll.UntilAsync(async () =>
        {
            await Record.ExceptionAsync(async () => await node.MoveLeaderAsync());
            return replicas.Log.Lines.Any(line => line.Contains("has elected a leader", StringComparison.Ordinal));
        });

        // This finding begins last, so the routines have had as long to degrade the check.
        Issue(ageDays: 6);
        var description = await DegradedAsync(hosts[0], "The peer certificate of node 1 expires");
        Assert.DoesNotMatch("elected|unreachable|cannot load|no backup", description);
        Assert.DoesNotContain(replicas.Log.Lines, line => line.Contains(" is unreachable.", StringComparison.Ordinal));

        Issue(ageDays: 0);
        await Poll.UntilAsync(() => replicas.Log.Lines.Contains("Lutra.Node: The peer certificate of node 1 was renewed."));

        void UseCertificates(HostApplicationBuilder builder) => builder.AddLutraNode(settings =>
        {
            settings.PeerSecret = null;
            settings.PeerCertFile = $"{folder}/peer.crt";
            settings.PeerKeyFile = $"{folder}/peer.key";
            settings.PeerCaFile = $"{folder}/ca.crt";
        });
    }

    private static async Task<HealthReportEntry> HealthAsync(IHost host, string name = "lutra") =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name == name)).Entries[name];

    private static async Task<string> DegradedAsync(IHost host, string text) => (await Poll.ValueAsync(
        () => HealthAsync(host),
        entry => entry.Status == HealthStatus.Degraded && entry.Description!.Contains(text, StringComparison.Ordinal))).Description!;

    private static async Task<LutraNode> BackedUpAsync(IHost host)
    {
        var node = host.Services.GetRequiredService<LutraNode>();
        await node.WaitUntilReadyAsync();
        await node.PutAsync("name", "otter");
        var sincePut = System.Diagnostics.Stopwatch.StartNew();
        await Poll.UntilAsync(async () =>
            sincePut.Elapsed is var since && (await node.ReportAsync(TimeSpan.FromMinutes(1))).Backup is { Oldest: not null } backup
            && backup.Age < since);
        return node;
    }

    private async Task<IHost> StartAsync(string directory, string? address)
    {
        var builder = Hosts.Create(
            ("Lutra:Directory", $"{folder}/{directory}"), ("Lutra:Label", label), ("Lutra:ClientAddress", address),
            ("Lutra:Backup:Destination", $"{folder}/backup"), ("Lutra:SegmentSizeBytes", "4MiB"));
        builder.Logging.AddProvider(log);
        builder.AddLutraNode();
        builder.Services.AddKeyedSingleton<ILutraClient>("remote", (_, _) => PatientClient.Connect(address!));
        builder.Services.AddHealthChecks().AddLutra(timeout: TimeSpan.FromMinutes(1)).AddLutra("remote", timeout: TimeSpan.FromMinutes(1));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private void Issue(int ageDays)
    {
        var (certificate, key) = ca.Issue(
            "node", ["localhost"], isServer: true, isClient: true, DateTimeOffset.UtcNow.AddDays(-ageDays), TimeSpan.FromDays(7));
        File.WriteAllText($"{folder}/peer.crt", certificate);
        File.WriteAllText($"{folder}/peer.key", key);
        File.WriteAllText($"{folder}/ca.crt", ca.CertificatePem);
    }

    private int? Gauge(string code)
    {
        int? found = null;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument is { Name: "lutra.node.findings", Meter.Name: "Lutra.Node" }
                && label.Equals(instrument.Meter.Tags!.Single().Value))
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>((_, value, tags, _) => found = code.Equals(tags[0].Value) ? value : found);
        listener.Start();
        listener.RecordObservableInstruments();
        return found;
    }
}
