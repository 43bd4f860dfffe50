using System.CommandLine;
using Lutra.Cli.Input;
using Lutra.Node.Backup.Reading;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Backup;

/// <summary>The options that select a point of a backup.</summary>
internal sealed class PointOptions
{
    private readonly MomentOption at = MomentOption.At();
    private readonly Option<long?> index = new(OptionTable.RestoreIndex.Flag) { Description = OptionTable.RestoreIndex.Help };

    public void AddTo(Command command)
    {
        command.Add(at);
        command.Add(index);
    }

    /// <exception cref="ArgumentException">They are invalid.</exception>
    public RestoreRequest Of(ParseResult parsed, string? timeline)
    {
        var moment = at.AsTyped(parsed);
        long? revision = at.IsGiven(parsed) && moment.Time is null ? moment.Revision.Value : null;
        var time = moment.IsNow ? null : moment.Time;
        var request = new RestoreRequest { Timeline = timeline, Time = time, Revision = revision, Index = parsed.GetValue(index) };
        request.Validate(OptionNames.Serve);
        return request;
    }
}
