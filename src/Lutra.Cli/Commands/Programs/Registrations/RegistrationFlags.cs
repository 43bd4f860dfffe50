using System.CommandLine;
using System.Text;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Programs.Registrations;

/// <param name="Check">Null: the program is healthy while it runs.</param>
/// <param name="Delay">The time between leaving and stopping, in which load balancers learn of it.</param>
internal sealed record RegistrationOptions(IReadOnlyDictionary<string, string> Keys, string? Check, TimeSpan CheckTimeout, TimeSpan Delay);

/// <summary>The options of <c>lutra run</c> for service registration.</summary>
internal sealed class RegistrationFlags
{
    // With the pause between checks, a program that hangs is noticed within four seconds.
    private static readonly TimeSpan DefaultHealthTimeout = TimeSpan.FromSeconds(3);

    // The longest that `lutra watch` waits for the end of a burst, and time for its command.
    private static readonly TimeSpan DefaultDelay = TimeSpan.FromSeconds(3);

    private readonly Option<string[]> register = new("--register")
    {
        Description = "Keep this key in the store while the program runs and passes --check. May be repeated",
        HelpName = "KEY=VALUE",
    };

    private readonly DurationOption healthTimeout = new(
        "--health-timeout", "With --register, a run of --check that takes longer has failed [default: 3s]");

    private readonly DurationOption delay = new(
        "--deregister-delay", "The time between removing the keys of --register and stopping the program [default: 3s]");

    public void AddTo(Command command) => Array.ForEach<Option>([register, healthTimeout, delay], command.Add);

    public bool IsGiven(ParseResult parsed) => parsed.GetValue(register) is { Length: > 0 };

    /// <summary>Returns null without <c>--register</c>.</summary>
    public RegistrationOptions? Of(ParseResult parsed, IEnumerable<KeyRange> settings, string? check)
    {
        if (!IsGiven(parsed))
        {
            JobCommand.Refuse(parsed, "needs --register", healthTimeout, delay);
            return null;
        }

        if (check is null)
            JobCommand.Refuse(parsed, "needs --check", healthTimeout);
        var keys = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var pair in parsed.GetRequiredValue(register))
        {
            if (pair.Split('=', 2) is not [{ Length: > 0 } key, var value])
                throw JobCommand.Usage("--register needs a key and a value, as in: --register services/web/a=10.0.0.7:8080");
            if (!keys.TryAdd(key, value))
                throw JobCommand.Usage($"--register names the key '{ResultWriter.Text(key)}' twice.");

            // The key would become a variable, and with --restart each registration would restart the program.
            if (settings.Any(range => Encoding.UTF8.GetBytes(key).AsSpan().StartsWith(range.From.Span)))
                throw JobCommand.Usage("--register needs a key apart from the settings, such as services/web/a.");
        }

        return new(
            keys, check, healthTimeout.Bounded(parsed, secondsMin: 1, daysMax: 1) ?? DefaultHealthTimeout,
            delay.Bounded(parsed, secondsMin: 0, daysMax: 1) ?? DefaultDelay);
    }
}
