using Lutra.Extensions.Tests.Support;
using Lutra.Settings.Rollouts;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Nodes;

public sealed class RestartTests
{
    private static readonly HoldOptions ForADay = new() { TimeToLive = TimeSpan.FromDays(1) };

    [Fact]
    public async Task A_restart_releases_what_the_previous_process_held_and_nothing_else()
    {
        using var replicas = new Replicas(3);
        var hosts = await replicas.StartAsync();
        LutraNode[] nodes = [.. hosts.Select(host => host.Services.GetRequiredService<LutraNode>())];
        await Task.WhenAll(nodes.Select(node => node.WaitUntilReadyAsync()));
        var abandoned = await nodes[0].Locks.AcquireAsync("locks/a", ForADay);
        var granted = await nodes[0].GrantLeaseAsync(ForADay.TimeToLive);
        var foreign = await nodes[1].HoldLeaseAsync(ForADay);

        await hosts[0].StopAsync();
        Assert.True(abandoned.Lost.IsCancellationRequested);
        var restarted = replicas.Build(0).Services.GetRequiredService<LutraNode>();
        await restarted.WaitUntilReadyAsync();
        var own = await restarted.HoldLeaseAsync(ForADay);

        await Poll.UntilAsync(async () => await restarted.Elections.LeaderAsync("locks/a") is null);
        Assert.Equal(new[] { granted.Lease, foreign.Id, own.Id }.Order(), await restarted.LeasesAsync());
    }

    [Fact]
    public async Task A_host_starts_without_a_majority_and_restarts_alone_from_its_own_data()
    {
        using var replicas = new Replicas(2);
        ConfigurationManager? configuration = null;
        var host = replicas.Build(0, builder =>
        {
            (configuration, builder.Configuration["Lutra:RequestTimeout"]) = (builder.Configuration, "10m");
            builder.Services.AddDataProtection().PersistKeysToLutra();
        });
        var store = host.Services.GetRequiredService<ILutraClient>();
        await Task.Run(() =>
        {
            configuration!.AddLutra(store, "shop/", optional: true, reloadOnChange: true);
            return host.StartAsync();
        }).WaitAsync(TimeSpan.FromMinutes(1));

        var other = replicas.Build(1);
        await other.StartAsync();
        await store.PutAsync("shop/Name", "otter");
        await Poll.UntilAsync(() => configuration!["Name"] == "otter");
        var protector = host.Services.GetDataProtector("test");
        var cookie = protector.Protect("secret");
        Assert.Equal("secret", protector.Unprotect(cookie));

        await Task.WhenAll(other.StopAsync(), host.StopAsync());
        var alone = replicas.Build(0, builder => builder.Services.AddDataProtection().PersistKeysToLutra()).Services;
        store = alone.GetRequiredService<ILutraClient>();
        await using var view = await store.ViewAsync("shop/").AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(("otter", TimeSpan.MaxValue), (view["Name"], view.Staleness));
        Assert.Equal("otter", new ConfigurationBuilder().AddLutra(store, "shop/").Build()["Name"]);
        Assert.Equal("secret", alone.GetDataProtector("test").Unprotect(cookie));

        // The application may have seen a change that its node does not know to be committed.
        var file = Path.Combine(alone.GetRequiredService<LutraNode>().Options.Directory, "settings.json");
        new SettingsFile(file, ["shop/"], Assert.Fail).TryWrite(DateTimeOffset.UtcNow, [new("shop/", new() { ["Name"] = "beaver" })]);
        foreach (var optional in (bool[])[true, false])
        {
            var options = new LutraConfigurationOptions { Optional = optional, ReloadOnChange = true, FallbackFile = file };
            using var saved = (ConfigurationRoot)new ConfigurationBuilder().AddLutra(store, "shop/", options).Build();
            Assert.Equal("beaver", saved["Name"]);
        }
    }
}
