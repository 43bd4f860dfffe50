using System.CommandLine;
using System.CommandLine.Parsing;
using Lutra.Abstractions.Text;
using Lutra.Cli.Output;

namespace Lutra.Cli.Input;

/// <summary>An option that takes seconds, or a duration with units.</summary>
internal sealed class DurationOption : Option<TimeSpan?>
{
    public DurationOption(string name, string description)
        : base(name)
    {
        Description = description;
        HelpName = "DURATION";
        CustomParser = result => Parse(name, result);
    }

    public static TimeSpan Parse(string name, ArgumentResult result)
    {
        var text = result.Tokens[^1].Value;
        if (!DurationText.TryParseSeconds(text, out var duration))
            result.AddError($"{name} is '{ResultWriter.Text(text)}', but must be a number of seconds, or a duration such as 30s or 10m.");
        return duration;
    }

    /// <summary>The value, or null if the option was not given.</summary>
    /// <exception cref="LutraException">The value is out of range.</exception>
    public TimeSpan? Bounded(ParseResult parsed, int secondsMin, int daysMax)
    {
        var given = parsed.GetValue(this);
        return given < TimeSpan.FromSeconds(secondsMin) || given > TimeSpan.FromDays(daysMax)
            ? throw new LutraException(LutraError.InvalidArgument, $"{Name} must be from {secondsMin}s to {daysMax}d.")
            : given;
    }
}
