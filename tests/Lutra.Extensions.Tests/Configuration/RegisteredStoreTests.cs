using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Tests.Configuration;

/// <summary>Settings come from the store that the application has registered. One test enables users, so the store is their own.</summary>
public sealed class RegisteredStoreTests(RunningStore running) : IClassFixture<RunningStore>
{
    [Fact]
    public async Task A_client_reads_them_at_once_with_its_user_and_follows_them()
    {
        await running.Node.PutAsync("shop/Port", "25");
        AuthChange[] changes = [new AddUser("root", "secret"), new GrantRole("root", "root"), new EnableAuth()];
        foreach (var change in changes)
            await running.Node.Users.ChangeAsync(change);

        var builder = Hosts.Create(("Lutra:Endpoints", running.Address), ("Lutra:User", "root"), ("Lutra:Timeout", "2m"));
        builder.AddLutraClient("Lutra", settings => settings.Password = "secret").AddLutraSettings("shop/");
        Assert.Equal("25", builder.Configuration["Port"]);
        using var host = builder.Build();
        await running.Node.PutAsync("shop/Port", "587");
        await Poll.UntilAsync(() => builder.Configuration["Port"] == "587");
    }

    [Fact]
    public async Task A_node_that_takes_the_place_of_a_client_in_a_test_supplies_them_in_their_place_among_the_providers()
    {
        var builder = Hosts.Create(("Lutra:InMemory", "true"), ("Port", "1"), ("Note", "default"));
        builder.AddLutraClient("Lutra").AddLutraSettings("shop/");
        builder.Configuration.AddInMemoryCollection([new("Host", "override")]);
        builder.Services.AddLutraNode();
        var log = new ListLoggerProvider();
        builder.Logging.AddProvider(log);
        builder.Services.AddOptions<Mail>().Bind(builder.Configuration);
        using var host = builder.Build();
        await host.StartAsync();
        await Poll.UntilAsync(() => log.Lines.Any(line => line.Contains("'shop/' has no settings", StringComparison.Ordinal)));

        var store = host.Services.GetRequiredService<ILutraClient>();
        await store.Transaction().Then(Do.Put("shop/Port", "25"), Do.Put("shop/Host", "stored"), Do.Put("shop/Note", "")).RunAsync();
        await Poll.UntilAsync(() => builder.Configuration["Port"] == "25");
        Assert.Equal(("override", ""), (builder.Configuration["Host"], builder.Configuration["Note"]));

        await store.PutAsync("shop/Port", "1,000");
        await Poll.UntilAsync(() => log.Lines.Any(line => line.Contains("'Port' cannot be bound", StringComparison.Ordinal)));
        Assert.Equal("25", builder.Configuration["Port"]);
        await host.StopAsync();
    }

    [Fact]
    public void A_report_from_before_the_host_is_built_goes_to_its_log()
    {
        var builder = Hosts.Create(("Lutra:Endpoints", $"127.0.0.1:{LoopbackPorts.Next()}"), ("Lutra:Timeout", "100ms"));
        builder.AddLutraClient("Lutra").AddLutraSettings("shop/", new LutraConfigurationOptions { Optional = true });
        var log = new ListLoggerProvider();
        builder.Logging.AddProvider(log);
        using var host = builder.Build();
        Assert.Single(log.Lines, line => line.StartsWith("Lutra.Settings: The optional settings of 'shop/'", StringComparison.Ordinal));
    }

    [Fact]
    public void Without_a_store_the_call_says_what_to_register() =>
        Assert.Contains("AddLutraClient", Assert.Throws<InvalidOperationException>(() => Hosts.Create().AddLutraSettings("shop/")).Message);

    private sealed class Mail
    {
        public int Port { get; set; }
    }
}
