using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Lutra.Extensions.Tests.Configuration;

public sealed class ConfigurationTests(RunningStore store)
{
    [Theory]
    [InlineData("mall", "mall/Mail/Port", "Mail:Port")]
    [InlineData("kiosk:", "kiosk:Mail:Port", "Mail:Port")]
    [InlineData("stand_", "stand_Mail/Port", "Mail:Port")]
    public async Task The_prefix_is_removed_with_the_separator_after_it(string prefix, string key, string setting)
    {
        await store.Node.PutAsync(key, "1");
        using var manager = new ConfigurationManager();
        manager.AddLutra(store.Node, prefix, optional: true, reloadOnChange: true);
        Assert.Equal("1", manager[setting]);
        await store.Node.DeleteAsync(key);
        await Poll.UntilAsync(() => manager[setting] is null);
    }

    [Fact]
    public async Task Keys_below_the_prefix_are_settings()
    {
        await store.Node.PutAsync("shop/Mail/Host", "mail.example");
        await store.Node.PutAsync("shopping/list", "no setting");
        using var manager = new ConfigurationManager();
        manager.AddInMemoryCollection([new("Mail:Host", "localhost"), new("Mail:Port", "25")]);
        manager.AddLutra(store.Address, "shop");
        Assert.Equal("mail.example", manager["mail:host"]);
        Assert.Equal("25", manager["Mail:Port"]);
        Assert.Equal(["Mail"], manager.GetChildren().Select(section => section.Key));
    }

    [Fact]
    public async Task Cooldowns_and_folder_markers_are_not_settings()
    {
        await store.Node.PutAsync("team/Db/", "");
        using var manager = new ConfigurationManager();
        manager.AddLutra(store.Node, "team/", optional: true, reloadOnChange: true);
        Assert.Empty(manager.AsEnumerable());
        var lease = (await store.Node.GrantLeaseAsync(3600)).Lease;
        await store.Node.PutAsync(Do.Put("team/job.cooldown", $"web1 {lease:x}", lease));
        await store.Node.PutAsync("team/Leased", "1", TimeSpan.FromHours(1));
        await Poll.UntilAsync(() => manager["Leased"] == "1");
        Assert.Single(manager.AsEnumerable());
    }

    [Fact]
    public async Task Deleting_one_spelling_of_a_setting_uncovers_the_other()
    {
        await store.Node.PutAsync("spelled/Port", "1");
        using var manager = new ConfigurationManager();
        manager.AddLutra(store.Node, "spelled/", reloadOnChange: true);
        await store.Node.PutAsync("spelled/port", "2");
        await Poll.UntilAsync(() => manager["Port"] == "2");
        await store.Node.DeleteAsync("spelled/port");
        await Poll.UntilAsync(() => manager["Port"] != "2");
        Assert.Equal("1", manager["Port"]);
    }

    [Fact]
    public async Task Changes_arrive_whole()
    {
        await store.Node.PutAsync("live/Limit", "1");
        using var manager = new ConfigurationManager();
        manager.AddLutra(store.Node, "live/", reloadOnChange: true);
        Assert.Equal("1", manager["Limit"]);

        var reloads = System.Threading.Channels.Channel.CreateUnbounded<(string? Limit, string? Burst)>();
        using var following = ChangeToken.OnChange(((IConfiguration)manager).GetReloadToken, () => reloads.Writer.TryWrite((manager["Limit"], manager["Burst"])));
        await store.Node.Transaction().Then(Do.Put("live/Limit", "2"), Do.Put("live/Burst", "9")).RunAsync();
        Assert.Equal(("2", "9"), await reloads.Reader.ReadAsync());
        await store.Node.DeleteAsync("live/Burst");
        Assert.Equal(("2", null), await reloads.Reader.ReadAsync());
    }

    [Fact]
    public async Task Optional_settings_arrive_when_the_store_does()
    {
        var folder = Directory.CreateTempSubdirectory("lutra-late-").FullName;
        await using (var late = LutraNode.Create(new LutraNodeOptions { Directory = folder, SegmentSizeBytes = 4 * 1024 * 1024 }))
        {
            using var manager = new ConfigurationManager();
            manager.AddLutra(late, "late/", optional: true, reloadOnChange: true);
            Assert.Null(manager["Limit"]);

            // The rest of the test runs in the callback, so this also disposes of the configuration from there.
            var arrived = new TaskCompletionSource();
            using var following = ChangeToken.OnChange(((IConfiguration)manager).GetReloadToken, () =>
            {
                if (manager["Limit"] == "1")
                    arrived.TrySetResult();
            });
            await late.StartAsync(CancellationToken.None);
            await late.WaitUntilReadyAsync();
            await late.PutAsync("late/Limit", "1");
            await arrived.Task.WaitAsync(TimeSpan.FromMinutes(1));
        }

        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public void A_store_that_is_not_there_is_an_error_unless_it_is_optional()
    {
        var nobody = new Client.LutraClient(new Client.LutraClientOptions
        {
            Endpoints = Client.Endpoints.ParseList($"localhost:{LoopbackPorts.Next()}"),
            ConnectTimeout = TimeSpan.Zero,
        });
        using var manager = new ConfigurationManager();
        manager.AddLutra(nobody, "shop/", optional: true);
        Assert.Empty(manager.GetChildren());
        Assert.Equal(LutraError.Unavailable, Assert.Throws<LutraException>(() => manager.AddLutra(nobody, "shop/")).Error);
    }
}
