using System.CommandLine;
using Lutra.Cli.Input;
using Lutra.Node.Backup;

namespace Lutra.Cli.Backup;

/// <summary>The options that select a point of a backup.</summary>
internal sealed class PointOptions
{
    private readonly Option<string?> time = new("--time") { Description = $"The state at this time, such as {PointInTime.Examples} [default: the newest]" };
    private readonly Option<long?> revision = new("--revision") { Description = "The state at this revision" };
    private readonly Option<long?> index = new("--index") { Description = "The state at this log index, which a restore prints" };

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
        if (new object?[] { request.Time, request.Revision, request.Index }.Count(given => given is not null) > 1)
            throw new ArgumentException("Use only one of --time, --revision and --index.");
        return (request.Revision ?? request.Index) < 1 ? throw new ArgumentException($"{(request.Index is null ? "--revision" : "--index")} must be at least 1.") : request;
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
