using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Nodes;

public sealed class HostedBackupTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-hosted-backup-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task The_configuration_starts_a_backup_that_the_reports_show()
    {
        await File.WriteAllTextAsync($"{folder}/key", new string('k', 44));
        var address = $"localhost:{LoopbackPorts.Next()}";
        var builder = Hosts.Create(
            ("Lutra:Directory", $"{folder}/data"), ("Lutra:ClientAddress", address), ("Lutra:Backup:Destination", "vault://backup"), ("Lutra:Backup:Retention", "2.00:00:00"),
            ("Lutra:Backup:KeyFile", $"{folder}/key"), ("Lutra:Backup:VerifyInterval", "01:00:00"));
        builder.AddLutraNode(settings => settings.Backup.AddScheme("vault", url => new DirectoryDestination(Path.Combine(folder, new Uri(url).Host))));
        using var host = builder.Build();
        await host.StartAsync();

        using var http = new HttpClient { BaseAddress = new Uri($"http://{address}") };
        await Poll.UntilAsync(async () => (await http.GetStringAsync("/doctor/cluster")).Contains(" Verified ", StringComparison.Ordinal));
        Assert.Contains("Continuous and encrypted, to ", await http.GetStringAsync("/doctor/cluster"), StringComparison.Ordinal);
        Assert.Contains("\nlutra_backup_verify_interval_seconds 3600\n", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);
        Assert.Equal(TimeSpan.FromDays(2), host.Services.GetRequiredService<LutraNode>().Options.Backup!.Retention);
        Assert.NotEmpty(Directory.GetDirectories($"{folder}/backup"));
        await host.StopAsync();
    }

    [Fact]
    public void A_node_in_memory_writes_no_backup()
    {
        var settings = new LutraNodeSettings { Backup = { Destination = folder } };
        Assert.Equal(folder, settings.ToOptions().Backup?.Destination.Location);
        settings.InMemory = true;
        Assert.Null(settings.ToOptions().Backup);
    }

    [Fact]
    public void Errors_name_the_setting() => Assert.StartsWith(
        "Backup.Retention is", Assert.Single(new LutraNodeSettings { Backup = { Destination = folder, Retention = TimeSpan.Zero } }.ToOptions().Errors()), StringComparison.Ordinal);
}
