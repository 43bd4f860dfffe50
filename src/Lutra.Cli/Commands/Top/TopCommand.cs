using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Cli.Screen;

namespace Lutra.Cli.Commands.Top;

/// <summary>Shows a cluster live in the terminal, or prints how it is now.</summary>
internal sealed class TopCommand : ClientCommand
{
    private const int SecondsMax = 3600;

    private static readonly TimeSpan FrameTime = TimeSpan.FromMilliseconds(100);

    private readonly DurationOption interval = new("--interval", "The refresh interval [default: 1s; without a terminal: print once]");

    public TopCommand()
        : base("top", "Shows the cluster live: members, load, disks, and what is wrong")
    {
        HasNoTransport();
        Add(interval);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var seconds = parsed.GetValue(interval)?.TotalSeconds;
        if (seconds is < 1 or > SecondsMax)
            throw new LutraException(LutraError.InvalidArgument, $"--interval is {seconds}, but must be from 1 to {SecondsMax} seconds.");
        await using var reports = ReportsOf(parsed);
        var cluster = new ClusterWatch(reports, EndpointsOf(parsed));

        // The first answer is awaited here, so that a wrong address or password is an error and not a picture.
        await cluster.AskAsync(cancellationToken);
        if (cluster.Latest.Fault is { } fault)
            throw fault;
        var pause = TimeSpan.FromSeconds(seconds ?? 1);
        if (writer.IsTable && LiveTerminal.Exists)
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var asking = cluster.FollowAsync(pause, ended.Token);
            await LiveTerminal.ShowAsync(FrameTime, key => !Ends(key), (width, height) => TopView.Draw(cluster.Latest, DateTimeOffset.Now, width, height), cancellationToken);
            await ended.CancelAsync();
            await asking;
            return ExitCode.Ok;
        }

        while (true)
        {
            Print(cluster.Latest, writer);
            if (seconds is null)
                return ExitCode.Ok;
            await Task.Delay(pause, cancellationToken);
            await cluster.AskAsync(cancellationToken);
        }
    }

    private static bool Ends(ConsoleKeyInfo key) => char.ToLowerInvariant(key.KeyChar) is 'q' or '\x3' or '\x4' || key.Key == ConsoleKey.Escape;

    private static void Print(ClusterLook look, ResultWriter writer)
    {
        if (writer.IsJson && look.Fault is null)
            ResultWriter.Json(JsonObject.Create(look.Json)!);
        else if (writer.IsJson)
            ResultWriter.Json(new JsonObject { ["error"] = look.Fault!.Message });
        else
            foreach (var line in TopView.Lines(look, DateTimeOffset.Now, int.MaxValue))
                Console.Out.WriteLine(line.Text);
    }
}
