using System.CommandLine;
using Lutra.Cli.Input;
using Lutra.Node;
using Lutra.Node.Backup;

namespace Lutra.Cli.Backup;

/// <summary>The options that select a point of a backup.</summary>
internal sealed class PointOptions
{
    private readonly Option<string?> time = new(OptionTable.RestoreTime.Flag)
    { Description = $"{OptionTable.RestoreTime.Help}, such as {PointInTime.Examples} [default: the newest]" };

    private readonly Option<long?> revision = new(OptionTable.RestoreRevision.Flag) { Description = OptionTable.RestoreRevision.Help };
    private readonly Option<long?> index = new(OptionTable.RestoreIndex.Flag) { Description = OptionTable.RestoreIndex.Help };

    public void AddTo(Command command)
    {
        command.Add(time);
        command.Add(revision);
        command.Add(index);
    }

    /// <exception cref="ArgumentException">They are invalid.</exception>
    public RestoreRequest Of(ParseResult parsed, string? timeline)
    {
        var request = new RestoreRequest { Timeline = timeline, Time = TimeOf(parsed), Revision = parsed.GetValue(revision), Index = parsed.GetValue(index) };
        request.Validate(OptionNames.Serve);
        return request;
    }

    private DateTimeOffset? TimeOf(ParseResult parsed)
    {
        try
        {
            return parsed.GetValue(time) is { } text ? PointInTime.Parse(text, TimeProvider.System) : null;
        }
        catch (FormatException invalid)
        {
            throw new ArgumentException($"--time: {invalid.Message}", invalid);
        }
    }
}
