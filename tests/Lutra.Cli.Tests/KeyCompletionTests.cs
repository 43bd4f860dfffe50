using Lutra.Cli.Commands.Help;

namespace Lutra.Cli.Tests;

public sealed class KeyCompletionTests
{
    [Theory]
    [InlineData("get ", null, "app/|many/|user:1")]
    [InlineData("mv x app/", null, "app/$(id)|app/Mail/|app/a b")]
    [InlineData("history --from '1h ago' --prefix=a", null, "--prefix=app/")]
    [InlineData("get app/", "app/", @"app/\$\(id\)|app/Mail/|app/a\ b")]
    [InlineData(@"get app/a\ ", @"app/a\ ", @"app/a\ b")]
    [InlineData("get \"app/", "app/", "app/Mail/|app/a b")]
    [InlineData("del user:", "", "1")]
    [InlineData("get --pre", "--pre", "--prefix")]
    [InlineData("put key a", null, "")]
    [InlineData("history --from a", null, "")]
    [InlineData("get --user alice a", null, "")]
    [InlineData("get --token-command 'echo token' a", null, "")]
    [InlineData("get --timeout soon a", null, "")]
    public async Task Keys_are_completed_where_a_key_belongs(string line, string? bashWord, string expected)
    {
        await using var served = await ServedNode.StartAsync();
        await served.Node.ApplySettingsAsync("many/", $"{{\"list\": [{string.Join(',', Enumerable.Range(0, 250))}]}}");
        foreach (var key in (string[])["app/$(id)", "app/Mail/Host", "app/Mail/Port", "app/a b", "app/\e", "user:1"])
            await served.Node.PutAsync(key, "1");
        var completion = new LineCompletion(CommandLine.ParseUnfinished, TimeSpan.FromMinutes(1));
        Assert.Equal(expected, string.Join('|', await completion.CompleteAsync($"lutra -s {served.Address} {line}", bashWord)));
    }
}
