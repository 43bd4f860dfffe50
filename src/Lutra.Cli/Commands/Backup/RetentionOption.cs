using System.CommandLine;
using Lutra.Abstractions.Text;

namespace Lutra.Cli.Commands.Backup;

/// <summary><c>--retention</c>, which takes the place of the retention that a timeline records.</summary>
internal sealed class RetentionOption(string description)
{
    private readonly Option<string?> option = new("--retention")
    {
        Description = $"{description}, such as 36h or 7d [default: the cluster's --backup-retention]",
    };

    public void AddTo(Command command) => command.Add(option);

    /// <exception cref="ArgumentException">It is invalid.</exception>
    public TimeSpan? Of(ParseResult parsed) => parsed.GetValue(option) switch
    {
        null => null,
        var text when DurationText.TryParse(text, out var retention) && retention.TotalSeconds >= 1 => retention,
        _ => throw new ArgumentException(
            $"{option.Name} must be a duration from 1s to {DurationText.DaysMax}d with a unit, such as 90m, 36h or 7d."),
    };
}
