using System.Globalization;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Shell.Verbs;

internal static class WatchVerbs
{
    public static readonly IReadOnlyList<Verb> All =
    [
        new(["watch"], "watch <key>|<prefix>*", "prints changes in the background", static (shell, words, stop) => words is [var what] ? StartAsync(shell, what, stop) : null, TakesKeys: true)
        {
            Details = """
                Changes appear above the prompt, with their revision, until
                "unwatch" or the end of the shell. A * at the end watches a prefix.
                  watch name
                  watch user/*
                """,
        },
        new(["unwatch"], "unwatch [<number>]", "stops a watch, or all", static (shell, words, _) => words.Count <= 1 ? Task.FromResult(End(shell, words)) : null)
        {
            Details = """
                  unwatch 1
                  unwatch          stops all
                """,
        },
    ];

    private static async Task<ExitCode> StartAsync(ShellContext shell, string what, CancellationToken stop)
    {
        var range = what.EndsWith('*') ? KeyRange.Prefix(KeyVerbs.Bytes(what[..^1])) : KeyRange.Single(KeyVerbs.Bytes(what));
        await shell.Watches.StartAsync(shell.Client, range, stop);
        return ExitCode.Ok;
    }

    private static ExitCode End(ShellContext shell, IReadOnlyList<string> words)
    {
        if (words.Count == 0)
            shell.WriteLine($"{shell.Watches.EndAll()} stopped");
        else if (int.TryParse(words[0], CultureInfo.InvariantCulture, out var number) && shell.Watches.End(number))
            shell.WriteLine("OK");
        else
            return shell.Fail(ExitCode.NotFound, $"there is no watch {words[0]}");
        return ExitCode.Ok;
    }
}
