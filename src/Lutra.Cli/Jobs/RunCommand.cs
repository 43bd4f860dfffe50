using System.CommandLine;
using Lutra.Cli.Input;
using Lutra.Cli.Jobs.Rollouts;
using Lutra.Cli.Output;
using Lutra.Cli.Supervision;

namespace Lutra.Cli.Jobs;

/// <summary>Runs a program with stored settings as its environment.</summary>
internal sealed class RunCommand : JobCommand
{
    private readonly EnvironmentOptions settings = new();
    private readonly Option<bool> restart = new("--restart") { Description = "Restart the program when its variables change" };
    private readonly DurationOption grace = new("--grace", "The time between SIGTERM and SIGKILL [default: 10s]");

    private readonly RolloutFlags rollout = new();

    private RunCommand()
        : base("run", "Runs a program with a prefix as its environment")
    {
        Add(Words);
        settings.AddTo(this);
        Add(restart);
        rollout.AddTo(this);
        Add(Graceful);
        Add(grace);
    }

    public static Command Create() => new RunCommand();

    protected override Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var environment = settings.Of(client, parsed);
        var graceTime = parsed.GetValue(grace) ?? JobOptions.DefaultGrace;
        if (graceTime < TimeSpan.Zero)
            throw Usage("--grace must not be negative.");
        if (rollout.Of(parsed, environment.Ranges, graceTime) is { } plan)
        {
            if (!parsed.GetValue(restart))
                throw Usage("--rollout needs --restart.");
            return SuperviseAsync(parsed, "--prefix shop/", supervisor => Replica.RunAsync(client, environment, plan, supervisor));
        }

        return SuperviseAsync(parsed, "--prefix shop/", async supervisor =>
        {
            var options = new JobOptions(await environment.ReadAsync(supervisor.Stopping), graceTime)
            {
                DrainTime = parsed.GetValue(Graceful) ? graceTime : null,
            };
            if (!parsed.GetValue(restart))
                return (await supervisor.RunAsync(options))!.Value;
            using var bursts = new ChangeBursts(client, environment.Ranges);
            return await KeepCurrentAsync(
                supervisor, options, stop => bursts.ReadNextAsync(environment.ReadAsync, Timeout.InfiniteTimeSpan, stop));
        });
    }

    // The program is stopped only once its next environment is at hand, so an outage or a bad value never leaves it down.
    private static async Task<ExitCode> KeepCurrentAsync(
        Supervisor supervisor, JobOptions options, Func<CancellationToken, Task<SortedDictionary<string, string>>> readNext)
    {
        var next = readNext(supervisor.Stopping);
        while (true)
        {
            using var replaced = new CancellationTokenSource();
            var job = supervisor.RunAsync(options with { Replaced = replaced.Token });
            while (await Task.WhenAny(job, next) == next && !supervisor.Stopping.IsCancellationRequested)
            {
                var variables = await next;
                if (!replaced.IsCancellationRequested && !variables.SequenceEqual(options.Variables))
                {
                    ErrorOutput.Hint("The settings have changed. Restarting the program.");
                    await replaced.CancelAsync();
                }

                (options, next) = (options with { Variables = variables }, readNext(supervisor.Stopping));
            }

            if (await job is { } code)
                return code;
        }
    }
}
