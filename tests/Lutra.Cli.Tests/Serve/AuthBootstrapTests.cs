using System.Net;
using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Options;
using Lutra.Hosting;
using Lutra.Server;

namespace Lutra.Cli.Tests.Serve;

public sealed class AuthBootstrapTests : IAsyncLifetime
{
    private LutraNode node = null!;

    public async ValueTask InitializeAsync() => node = await LutraNode.StartAsync(new LutraNodeOptions { InMemory = true, BcryptCost = 4 });

    public ValueTask DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task Clients_are_refused_until_authentication_is_enabled()
    {
        var bootstrap = Bootstrap("secret");
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions
        {
            Address = "127.0.0.1:0",
            Auth = new() { Bootstrap = bootstrap.Enabled },
            Rest = new() { ReadinessChecks = [bootstrap.Readiness] },
        });
        await node.PutAsync("a", "1");
        await node.CatchUpAsync(showsData: true, CancellationToken.None);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{server.Address}") };
        using var range = new StringContent("""{"key":"YQ=="}""");
        using var login = new StringContent("""{"name":"root","password":"secret"}""");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("key/a")).StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.PostAsync("v3/kv/range", range)).StatusCode);
        Assert.Equal(HttpStatusCode.GatewayTimeout, (await http.PostAsync("v3/auth/authenticate", login)).StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("readyz/authentication")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("status")).StatusCode);

        await bootstrap.RunAsync(CancellationToken.None);
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("key/a")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("readyz/authentication")).StatusCode);
    }

    [Theory]
    [InlineData("earlier")]
    [InlineData(null)]
    public async Task An_existing_root_gets_the_password_only_while_authentication_is_disabled(string? earlier)
    {
        await node.Users.ChangeAsync(new AddUser("root", earlier));
        await Task.WhenAll(Bootstrap("first").RunAsync(CancellationToken.None), Bootstrap("first").RunAsync(CancellationToken.None));
        await Bootstrap("second").RunAsync(CancellationToken.None);
        Assert.NotEmpty(await node.Users.LoginAsync("root", "first"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(73)]
    public void An_unusable_password_is_refused(int length)
    {
        var errors = new List<string>();
        ServeOptions.From(new OptionSource(new Dictionary<string, string> { ["initial-root-password"] = new('x', length) }, _ => null, null, errors), errors);
        Assert.Equal($"--initial-root-password has {length} bytes, but must have from 1 to 72.", Assert.Single(errors));
    }

    private AuthBootstrap Bootstrap(string password) => new(node, password, _ => { });
}
