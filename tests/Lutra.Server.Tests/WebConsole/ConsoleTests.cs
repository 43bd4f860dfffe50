using Lutra.Server.Tests.Support;

namespace Lutra.Server.Tests.WebConsole;

/// <summary>How the console is served.</summary>
public sealed class ConsoleTests
{
    private const string Browser = "Accept: text/html,application/xhtml+xml\r\n";

    [Fact]
    public async Task A_browser_at_the_address_of_a_node_finds_it()
    {
        await using var server = await RunningServer.StartAsync(options => options with { Console = true });
        Assert.Equal("console/", (await server.SendAsync("GET", "/", Browser)).Headers["Location"]);
        Assert.Equal(404, (await server.SendAsync("GET", "/")).Status);
    }

    [Fact]
    public async Task A_link_may_have_a_query()
    {
        await using var server = await RunningServer.StartAsync(options => options with { Console = true });
        Assert.Equal(200, (await server.SendAsync("GET", "/console/?utm_source=mail", Browser)).Status);
    }

    [Fact]
    public async Task Without_it_there_is_nothing()
    {
        await using var server = await RunningServer.StartAsync(options => options with { Console = false });
        Assert.Equal(404, (await server.SendAsync("GET", "/", Browser)).Status);
    }
}
