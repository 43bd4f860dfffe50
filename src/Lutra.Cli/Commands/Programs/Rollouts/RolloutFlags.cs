using System.CommandLine;
using Lutra.Abstractions.Keys;
using Lutra.Cli.Input;
using Lutra.Settings.Rollouts.Turns;

namespace Lutra.Cli.Commands.Programs.Rollouts;

/// <summary>The options of <c>lutra run</c> for rollouts.</summary>
internal sealed class RolloutFlags
{
    // nginx avoids a server for 10 seconds after a refused connection, and counts in whole seconds.
    public static readonly TimeSpan DefaultMinServing = TimeSpan.FromSeconds(11);

    private readonly Option<string?> rollout = new("--rollout")
    {
        Description = "Restart replicas one at a time, and halt if one fails. They coordinate under this prefix. Implies --graceful",
        HelpName = "PREFIX",
    };

    private readonly Option<string?> check = new("--check")
    {
        Description = "A line of shell code that succeeds while the program is healthy, for --register and --rollout. It runs every second",
        HelpName = "LINE",
    };

    private readonly DurationOption checkTimeout = new(
        "--check-timeout", "In a rollout, the time within which --check must succeed [default: 1m]");

    private readonly DurationOption minReady = new(
        "--min-ready", "In a rollout, how long the program must run before it is ready or is checked [default: 10s; 0 with --check]");

    private readonly DurationOption minServing = new(
        "--min-serving",
        "In a rollout, how long the program must be ready before another replica stops [default: 11s; 0 with --min-ready]");

    public Option<string?> Check => check;

    public void AddTo(Command command) => Array.ForEach<Option>([rollout, minReady, minServing, check, checkTimeout], command.Add);

    /// <summary>Returns null without <c>--rollout</c>.</summary>
    public RolloutOptions? Of(ParseResult parsed, IEnumerable<KeyRange> settings, TimeSpan grace)
    {
        var line = parsed.GetValue(check);
        if (line is null)
            JobCommand.Refuse(parsed, "needs --check", checkTimeout);
        else if (string.IsNullOrWhiteSpace(line))
            throw JobCommand.Usage("--check is empty.");
        if (parsed.GetValue(rollout) is not { } prefix)
        {
            JobCommand.Refuse(parsed, "needs --rollout", minReady, minServing, checkTimeout);
            return null;
        }

        var folder = TextFormat.ToBytes(KeyFolder.Of(prefix));
        if (settings.Any(range => range.From.Span.StartsWith(folder) || folder.AsSpan().StartsWith(range.From.Span)))
            throw JobCommand.Usage("--rollout needs a prefix apart from the settings, as in: --prefix shop/ --rollout rollouts/shop/");
        var runTime = line is null
            ? minReady.Bounded(parsed, secondsMin: 1, daysMax: 1) ?? TimeSpan.FromSeconds(10)
            : minReady.Bounded(parsed, secondsMin: 0, daysMax: 1) ?? TimeSpan.Zero;
        var checkTime = checkTimeout.Bounded(parsed, secondsMin: 1, daysMax: 1) ?? TimeSpan.FromMinutes(1);
        var servingTime = minServing.Bounded(parsed, secondsMin: 0, daysMax: 1)
            ?? (parsed.GetValue(minReady) is null ? DefaultMinServing : TimeSpan.Zero);
        return new(prefix, grace, runTime, line, checkTime, servingTime);
    }
}
