namespace Lutra.Acceptance;

/// <summary>What only a terminal gets: changed lines, questions, and how a time was read.</summary>
public sealed class TerminalDiffTests
{
    private const string Filler = "a: 1\nb: 2\nc: 3\nd: 4\ne: 5\nf: 6\ng: 7\nh: 8\ni: 9\n";

    [Fact]
    public async Task A_terminal_shows_the_changed_words_and_a_pipe_stays_as_it_was()
    {
        Tools.Require("script");
        await using var cluster = await RealCluster.StartAsync(1);
        await cluster.Client.PutAsync("site", $"{Filler}host: blue\n");
        await cluster.Client.PutAsync("site", $"{Filler}host: pink\n");
        await cluster.Client.PutAsync("draft", $"{Filler}host: teal\n");

        Assert.Matches($@"--to now is \d{{4}}-(?s:.*){Change("blue", "pink")}", await ShownAsync("diff site --from 2 --to now"));
        Assert.Matches(Change("blue", "pink"), await ShownAsync("history site"));
        Assert.Contains("host: blue -> host: pink", await ShownAsync("history"), StringComparison.Ordinal);
        Assert.Matches(Change("pink", "blue"), await ShownAsync("undo 3 --dry-run"));
        Assert.DoesNotContain("blue", await ShownAsync("undo 3 --dry-run --show-values=false"), StringComparison.Ordinal);
        Assert.EndsWith("... (56 bytes)", await LutraProcess.LineAsync(
            "history", "site", "-o", "table", "-s", cluster.Endpoints), StringComparison.Ordinal);

        using var move = LutraProcess.Run(OnTerminal(cluster, "mv draft site --overwrite"));
        await Poll.UntilAsync(() => move.Output.Contains("1 to change", StringComparison.Ordinal));
        Assert.Matches(Change("pink", "teal"), move.Output);
        await move.WriteAsync("yes\r");
        await Poll.UntilAsync(() => move.Output.Contains("Moved as revision 5", StringComparison.Ordinal), () => move.Output);

        Task<string> ShownAsync(string command) => LutraProcess.SucceedAsync(OnTerminal(cluster, command));
    }

    [Fact]
    public async Task A_watch_leaves_long_values_on_one_line_so_that_they_can_be_copied()
    {
        Tools.Require("script");
        await using var cluster = await RealCluster.StartAsync(1);
        var value = $"{string.Concat(Enumerable.Repeat("[red] otter ", 50))}end";
        await cluster.Client.PutAsync("site", value);
        using var watch = LutraProcess.Run(OnTerminal(cluster, "watch site --at 2"));
        await Poll.UntilAsync(() => watch.Output.Contains("end", StringComparison.Ordinal), () => watch.Output);
        Assert.Contains($"\e[32mPUT\e[0m\tsite\t{value}", watch.Output, StringComparison.Ordinal);
    }

    private static string[] OnTerminal(RealCluster cluster, string command) =>
    [
        "env", "-u", "NO_COLOR", "TERM=xterm", "script", "-qec",
        $"'{string.Join("' '", LutraProcess.Program)}' {command} -s {cluster.Endpoints}", "/dev/null",
    ];

    private static string Change(string before, string after) => $@"i: 9\s+.*- host: \e\[7m{before}.*\s+.*\+ host: \e\[7m{after}";
}
