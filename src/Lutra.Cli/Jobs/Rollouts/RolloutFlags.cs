using System.CommandLine;
using Lutra.Cli.Input;
using Lutra.Documents;

namespace Lutra.Cli.Jobs.Rollouts;

internal sealed record RolloutOptions(string Prefix, TimeSpan Grace, TimeSpan MinReady, string? Check, TimeSpan CheckTimeout)
{
    public TimeSpan ReadyTimeout => MinReady + CheckTimeout;
}

/// <summary>The options of <c>lutra run</c> for rollouts.</summary>
internal sealed class RolloutFlags
{
    private readonly Option<string?> rollout = new("--rollout")
    {
        Description = "Restart replicas one at a time, and halt if one fails. They coordinate under this prefix. Implies --graceful",
        HelpName = "PREFIX",
    };

    private readonly Option<string?> check = new("--check")
    {
        Description = "In a rollout, a line of shell code that succeeds once the program is ready. It is tried every second",
        HelpName = "LINE",
    };

    private readonly DurationOption checkTimeout = new("--check-timeout", "The time within which --check must succeed [default: 1m]");
    private readonly DurationOption minReady = new(
        "--min-ready", "In a rollout, how long the program must run before it is ready or is checked [default: 10s; 0 with --check]");

    public void AddTo(Command command) => Array.ForEach<Option>([rollout, minReady, check, checkTimeout], command.Add);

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
            JobCommand.Refuse(parsed, "needs --rollout", minReady, check);
            return null;
        }

        var folder = TextFormat.ToBytes(SettingNames.Folder(prefix));
        if (settings.Any(range => range.From.Span.StartsWith(folder) || folder.AsSpan().StartsWith(range.From.Span)))
            throw JobCommand.Usage("--rollout needs a prefix apart from the settings, as in: --prefix shop/ --rollout rollouts/shop/");
        var runTime = line is null
            ? minReady.Bounded(parsed, secondsMin: 1, daysMax: 1) ?? TimeSpan.FromSeconds(10)
            : minReady.Bounded(parsed, secondsMin: 0, daysMax: 1) ?? TimeSpan.Zero;
        return new(prefix, grace, runTime, line, checkTimeout.Bounded(parsed, secondsMin: 1, daysMax: 1) ?? TimeSpan.FromMinutes(1));
    }
}
