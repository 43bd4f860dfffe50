using System.CommandLine;
using Lutra.Abstractions.Text;
using Lutra.Cli.Output;

namespace Lutra.Cli.Client;

/// <summary>How long a request may wait for its response: <c>--timeout</c>, otherwise LUTRA_TIMEOUT, otherwise 10 seconds.</summary>
internal sealed class ClientTimeoutFlag
{
    private const int SecondsMax = 24 * 60 * 60;

    private readonly Option<string?> option = new("--timeout")
    {
        Description = "The request timeout, such as 30s or 10m [LUTRA_TIMEOUT; default: 10s]",
        HelpName = "DURATION",
    };

    public void AddTo(Command command) => command.Add(option);

    /// <summary>
    /// How long to wait for a server that refuses connections: for as long as the user said, otherwise just long enough for one that is
    /// starting.
    /// </summary>
    public TimeSpan? ConnectTimeoutOf(ParseResult parsed) => IsGiven(parsed) ? null : TimeSpan.FromSeconds(1);

    public bool IsGiven(ParseResult parsed) => parsed.GetValue(option) is not null || Environment.GetEnvironmentVariable("LUTRA_TIMEOUT") is { Length: > 0 };

    public TimeSpan Of(ParseResult parsed) => Of(parsed.GetValue(option), Environment.GetEnvironmentVariable("LUTRA_TIMEOUT"));

    internal static TimeSpan Of(string? given, string? environment)
    {
        if (given is not null)
            return Parse("--timeout", given);
        return environment is { Length: > 0 } ? Parse("LUTRA_TIMEOUT", environment) : TimeSpan.FromSeconds(10);
    }

    private static TimeSpan Parse(string name, string text) =>
        DurationText.TryParseSeconds(text, out var timeout) && timeout.TotalSeconds is >= 0.001 and <= SecondsMax
            ? timeout
            : throw new LutraException(
                LutraError.InvalidArgument, $"{name} is '{ResultWriter.Text(text)}', but must be from 1ms to 24h, such as 30s or 10m.");
}
