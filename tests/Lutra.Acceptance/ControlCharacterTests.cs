namespace Lutra.Acceptance;

public sealed class ControlCharacterTests
{
    private const string Sequence = "\e]0;title\a", Escaped = @"\x1b]0;title\x07";

    [Fact]
    public async Task Terminals_and_logs_get_text_and_pipes_get_the_bytes()
    {
        Tools.Require("script");
        await using var cluster = await RealCluster.StartAsync(1, "--log-level=error");
        await cluster.Client.PutAsync("key", Sequence);
        await cluster.Client.Users.ChangeAsync(new AddRole($"\n{Sequence}"));
        await Poll.UntilAsync(() => cluster.Output.Contains($"add role \"\\x0a{Escaped}\"", StringComparison.Ordinal));
        Assert.Equal(Sequence, await LutraProcess.LineAsync("get", "key", "-s", cluster.Endpoints));

        foreach (var command in Tier.Pick<string[]>(["get key"], ["get key", "role list", $"user get '{Sequence}'"]))
        {
            var line = $"'{string.Join("' '", LutraProcess.Program)}' {command} -s {cluster.Endpoints}";
            var shown = await LutraProcess.SucceedAsync("env", "TERM=xterm", "script", "-qc", line, "/dev/null");
            Assert.Contains(Escaped, shown, StringComparison.Ordinal);

            // The program's own colours are not escaped.
            Assert.DoesNotContain(@"\x1b[", shown, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("-")]
    [InlineData("/dev/stdout")]
    public async Task A_snapshot_passes_only_through_a_raw_terminal(string path)
    {
        Tools.Require("script");
        await using var cluster = await RealCluster.StartAsync(1);
        var save = $"'{string.Join("' '", LutraProcess.Program)}' snapshot save {path} -s {cluster.Endpoints}";

        // script types Ctrl+D when its input ends, which the terminal would echo.
        var commands = $"{save}; stty raw -echo; echo; {save}";
        var shown = await LutraProcess.SucceedAsync("env", "TERM=xterm", "script", "-qc", commands, "/dev/null");
        Assert.Matches(@"would corrupt.*\n\nLutraSnp", shown);
        Assert.DoesNotContain("Saved", shown, StringComparison.Ordinal);
    }
}
