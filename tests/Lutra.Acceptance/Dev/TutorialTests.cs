using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Dev;

/// <summary>
/// Runs the commands of docs/getting-started/tutorial.md and compares their output with the page. A <c>text</c> block belongs to the
/// prompt of <c>lutra dev</c>, and a <c>console</c> block to a second terminal. Only the ports differ from the page.
/// </summary>
public sealed partial class TutorialTests : IDisposable
{
    private const string DevPrompt = "lutra> ";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly ProcessFolder folder = new();
    private readonly List<string> exports = [];
    private LutraProcess dev = null!;
    private int devLinesRead;

    public void Dispose() => folder.Dispose();

    [Fact]
    public async Task The_commands_of_the_tutorial_print_what_it_shows()
    {
        Tools.Require("script");
        Tools.Require("curl");
        var page = ReservePorts(await File.ReadAllTextAsync(Path.Combine(Repository.Root(), "docs", "getting-started", "tutorial.md")));
        await LutraProcess.SucceedAsync(Bash($"printf '%s\\n' '#!/bin/sh' 'exec {QuotedProgram()} \"$@\"' > lutra && chmod +x lutra"));
        dev = folder.Add(LutraProcess.Run(Bash($"exec {Assert.Single(IndentedCommand().Matches(page)).Groups[1].Value}")));

        foreach (Match block in Block().Matches(page))
        {
            var text = block.Groups["text"].Value;
            await (block.Groups["kind"].Value == "console" ? FollowTerminalAsync(text) : FollowDevAsync(text));
        }

        // The last command of the page stops the cluster.
        await dev.ExitedAsync(Timeout);
        Assert.Equal(0, dev.ExitCode);
    }

    [Fact]
    public async Task The_first_example_of_the_readme_prints_what_it_shows()
    {
        var page = ReservePorts(await File.ReadAllTextAsync(Path.Combine(Repository.Root(), "README.md")));
        dev = folder.Add(LutraProcess.Run(Bash($"exec {QuotedProgram()} dev")));

        await FollowDevAsync($"{Block().Match(page).Groups["text"].Value}\n{DevPrompt}exit");

        await dev.ExitedAsync(Timeout);
        Assert.Equal(0, dev.ExitCode);
    }

    private static string QuotedProgram() => string.Join(' ', LutraProcess.Program.Select(word => $"\"{word}\""));

    private string[] Bash(string script) => ["bash", "-c", $"cd '{folder.Path}' && {script}"];

    /// <summary>Assigns reserved ports to the three nodes, and returns the page with those ports.</summary>
    private string ReservePorts(string page)
    {
        int[] clientPorts = [LoopbackPorts.Next(), LoopbackPorts.Next(), LoopbackPorts.Next()];
        var data = Directory.CreateDirectory(Path.Combine(folder.Path, "lutra-dev")).FullName;
        var nodes = clientPorts.Select((port, at) => $"{at + 1} {port} {LoopbackPorts.Next()} founder");
        File.WriteAllLines(Path.Combine(data, "nodes"), nodes);
        return Address().Replace(
            page, found => $"localhost:{clientPorts[(int.Parse(found.Groups[1].ValueSpan, CultureInfo.InvariantCulture) - 2379) / 2]}");
    }

    private async Task FollowDevAsync(string block)
    {
        foreach (var line in block.Split('\n'))
        {
            if (line.StartsWith(DevPrompt, StringComparison.Ordinal))
            {
                await dev.WriteAsync($"{line[DevPrompt.Length..]}\n");
                continue;
            }

            // Lines about the state of the nodes come in between.
            int Find() => Array.IndexOf(dev.ArrivedLines, line, devLinesRead);
            await Poll.UntilAsync(() => Find() >= 0, () => $"The page shows \"{line}\". The output was:\n{dev.Output}");
            devLinesRead = Find() + 1;
        }
    }

    private async Task FollowTerminalAsync(string block)
    {
        foreach (var step in $"\n{block}".Split("\n$ ", StringSplitOptions.RemoveEmptyEntries).Select(step => step.Split('\n', 2)))
        {
            var (command, shown) = (step[0], step.ElementAtOrDefault(1) ?? "");
            var pattern = $"^{string.Join(".*", Normalize(shown).Split('…').Select(Regex.Escape))}$";
            var started = Stopwatch.GetTimestamp();

            // A reader repeats "status" until the nodes are up. Every other command must work the first time.
            while (await RunInTerminalAsync(command) is var output && !Regex.IsMatch(Normalize(output), pattern, RegexOptions.Singleline))
            {
                var mayRepeat = command == "./lutra status" && Stopwatch.GetElapsedTime(started) < Timeout;
                Assert.True(mayRepeat, $"$ {command}\nThe page shows:\n{shown}\nThe output was:\n{output}");
            }

            if (command.StartsWith("export ", StringComparison.Ordinal))
                exports.Add(command);
        }
    }

    // The program formats its output differently for a pipe, so "script" provides a terminal.
    private async Task<string> RunInTerminalAsync(string command)
    {
        await File.WriteAllLinesAsync(Path.Combine(folder.Path, "step"), ["stty cols 120 rows 40", .. exports, command]);
        using var run = LutraProcess.Run(Bash("TERM=xterm script -qc 'bash step' /dev/null"));
        await run.ExitedAsync(Timeout);
        return ProgressBar().Replace(EscapeSequence().Replace(run.Output, ""), "");
    }

    /// <summary>Removes what differs between runs: times, the outcome of elections, and white space.</summary>
    private static string Normalize(string output) =>
        RaftState().Replace(Time().Replace(WhiteSpace().Replace(output.Trim(), " "), "TIME"), "STATE");

    [GeneratedRegex(@"^```(?<kind>\w+)\n(?<text>.*?)\n```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"\n\n {4}(.+)$", RegexOptions.Multiline)]
    private static partial Regex IndentedCommand();

    [GeneratedRegex("localhost:(2379|2381|2383)")]
    private static partial Regex Address();

    [GeneratedRegex(@"\e(?:\[[0-9;?]*[a-zA-Z]|[=>])")]
    private static partial Regex EscapeSequence();

    // A terminal erases this line when the step has finished.
    [GeneratedRegex(".*━.*")]
    private static partial Regex ProgressBar();

    [GeneratedRegex(@"\s+")]
    private static partial Regex WhiteSpace();

    [GeneratedRegex(@"\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d)")]
    private static partial Regex Time();

    // The columns role, term, leader and applied of "lutra status".
    [GeneratedRegex(@"(?:Leader|Follower) \d+ \d+ \d+")]
    private static partial Regex RaftState();
}
