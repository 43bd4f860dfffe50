using System.CommandLine;
using System.CommandLine.Parsing;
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
}
