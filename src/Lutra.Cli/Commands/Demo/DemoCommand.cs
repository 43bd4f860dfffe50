using System.CommandLine;
using Lutra.Cli.Commands.Demo.Live;
using Lutra.Cli.Commands.Demo.View;
using Lutra.Cli.Output;
using Lutra.Cli.Screen;

namespace Lutra.Cli.Commands.Demo;

internal static class DemoCommand
{
    private const int StepMillis = 10;

    private static readonly TimeSpan FrameTime = TimeSpan.FromMilliseconds(40);

    public static Command Create() => new("demo", "Shows how consensus works, with a live view of a leader election") { Election() };

    private static Command Election()
    {
        var nodes = new Option<int>("--nodes") { Description = "The number of nodes, from 3 to 9", DefaultValueFactory = _ => 5 };
        var seed = new Option<int?>("--seed") { Description = "The seed for the election timers; the same seed repeats a run [default: random]" };
        var story = new Option<bool>("--story") { Description = "Print an election as text and exit [default: if there is no terminal]" };
        var speed = new Option<double>("--speed") { Description = "The speed of the text. 2: twice as fast; 0: no delays", DefaultValueFactory = _ => 1 };
        var command = new Command("election", "Shows votes, terms and logs of five nodes live; keys kill, cut off and restart them. In a pipe: prints text")
        {
            nodes, seed, story, speed,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            if (parsed.GetValue(nodes) is < 3 or > 9)
            {
                ErrorOutput.Write($"--nodes is {parsed.GetValue(nodes)}, but must be from 3 to 9.");
                return (int)ExitCode.Usage;
            }

            if (parsed.GetValue(speed) is not (>= 0 and <= 1000) and var asked)
            {
                ErrorOutput.Write($"--speed is {asked}, but must be from 0 to 1000.");
                return (int)ExitCode.Usage;
            }

            var chosen = parsed.GetValue(seed) ?? Environment.ProcessId;
            return LiveTerminal.Exists && !parsed.GetValue(story)
                ? await RunLiveAsync(parsed.GetValue(nodes), chosen, cancellationToken)
                : await RunStoryAsync(parsed.GetValue(nodes), chosen, parsed.GetValue(speed), cancellationToken);
        });
        return command;
    }

    private static async Task<int> RunLiveAsync(int nodes, int seed, CancellationToken cancellationToken)
    {
        if (!ElectionView.Fits(Console.WindowWidth, Console.WindowHeight))
        {
            ErrorOutput.Write(
                $"The view needs {ElectionView.WidthMin} columns and {ElectionView.HeightMin} rows; this terminal has {Console.WindowWidth} and {Console.WindowHeight}.");
            ErrorOutput.Hint("Make the terminal larger, or print text: lutra demo election --story");
            return (int)ExitCode.Error;
        }

        var election = new LiveElection(nodes, seed);
        await LiveTerminal.ShowAsync(FrameTime, election.Press, Draw, cancellationToken);
        return (int)ExitCode.Ok;

        Grid Draw(int width, int height)
        {
            election.Frame();
            return ElectionView.Draw(election, width, height);
        }
    }

    private static async Task<int> RunStoryAsync(int nodes, int seed, double speed, CancellationToken cancellationToken)
    {
        var step = speed == 0 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(StepMillis / speed);
        Console.Out.WriteLine($"Seed {seed}: repeat this run with --seed {seed}");
        await new ElectionStory(nodes, seed, Write, () => Task.Delay(step, cancellationToken)).RunAsync();
        return (int)ExitCode.Ok;
    }

    private static void Write(string line)
    {
        var colour = Console.IsOutputRedirected ? ""
            : line.StartsWith("==", StringComparison.Ordinal) ? "\e[1m"
            : line.Contains(" leads term", StringComparison.Ordinal) ? "\e[1;32m"
            : line.Contains(" stands for", StringComparison.Ordinal) ? "\e[33m"
            : line.Contains("(lost)", StringComparison.Ordinal) ? "\e[31m"
            : line.StartsWith("  ", StringComparison.Ordinal) ? "\e[2m"
            : "";
        StandardStreams.RawOut.WriteLine(colour.Length == 0 ? line : $"{colour}{line}\e[0m");
    }
}
