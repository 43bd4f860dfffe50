using System.CommandLine;
using System.Diagnostics;
using Lutra.Cli.Commands.Programs.Registrations;
using Lutra.Cli.Commands.Programs.Rollouts;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Cli.Supervision;
using Lutra.Client.Connections;

namespace Lutra.Cli.Commands.Programs;

/// <summary>Runs a program with stored settings as its environment, and registers it while it is healthy.</summary>
internal sealed class RunCommand : JobCommand
{
    // Without a rollout, settings count as good unless the program fails within this time.
    private static readonly TimeSpan TrialTime = TimeSpan.FromSeconds(10);

    private readonly EnvironmentOptions settings = new();
    private readonly Option<bool> restart = new("--restart") { Description = "Restart the program when its variables change" };
    private readonly DurationOption grace = new("--grace", "The time between SIGTERM and SIGKILL [default: 10s]");
    private readonly Option<string?> fallbackFile = new("--fallback-file")
    {
        Description = "Keep the last good settings in this file, and start from it when the store is unavailable",
        HelpName = "FILE",
    };

    private readonly PassUserOption passUser = new();
    private readonly RolloutFlags rollout = new();
    private readonly RegistrationFlags registration = new();

    public RunCommand()
        : base("run", "Runs a program with a prefix as its environment")
    {
        Add(Words);
        settings.AddTo(this);
        Add(passUser);
        Add(fallbackFile);
        Add(restart);
        rollout.AddTo(this);
        registration.AddTo(this);
        Add(Graceful);
        Add(grace);
    }

    protected override Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        passUser.Apply(parsed);
        var environment = settings.Of(client, parsed, isOptional: registration.IsGiven(parsed));
        if (!environment.Ranges.Any())
            Refuse(parsed, "needs --prefix", restart, fallbackFile);
        var graceTime = GraceOf(parsed);
        var path = parsed.GetValue(fallbackFile);
        if (path is not null && (path.Length == 0 || Directory.Exists(path) || OutputFile.IsStream(path)))
            throw new UsageException("--fallback-file must name a regular file.");
        var fallback = path is null ? null : new FallbackFile(path, environment);
        var plan = rollout.Of(parsed, environment.Ranges, graceTime);
        var service = registration.Of(parsed, environment.Ranges, parsed.GetValue(rollout.Check));
        if (plan is null && service is null)
            Refuse(parsed, "needs --rollout or --register", rollout.Check);
        if (plan is not null)
        {
            if (!parsed.GetValue(restart))
                throw new UsageException("--rollout needs --restart.");
            return SuperviseAsync(
                parsed, "--prefix shop/", supervisor => Replica.RunAsync(client, environment, fallback, plan, Registering(supervisor)));
        }

        return SuperviseAsync(parsed, "--prefix shop/", async supervisor =>
        {
            var first = await ReadFirstAsync(environment, fallback, supervisor.Stopping);

            // Without --restart, nothing is watched, and so no change arrives.
            using var bursts = new ChangeBursts(client, parsed.GetValue(restart) ? [.. environment.Ranges] : []);
            return await KeepCurrentAsync(
                Registering(supervisor), JobOf(parsed, first.Variables), first, fallback,
                stop => bursts.ReadNextAsync(environment.ReadAsync, Timeout.InfiniteTimeSpan, stop));
        });

        ISupervisor Registering(ISupervisor supervisor) =>
            service is null ? supervisor : new RegisteringSupervisor(supervisor, client, service);
    }

    protected override Task<ExitCode>? TryRunWithoutCluster(ParseResult parsed)
    {
        if (settings.FilesOf(parsed) is not { } files)
            return null;
        Refuse(parsed, "cannot be combined with --file", [.. Options.Except([.. settings.OfFiles, passUser, Graceful, grace])]);
        passUser.Apply(parsed);
        return SuperviseAsync(parsed, "--file shop.yaml", async supervisor =>
            await supervisor.RunAsync(JobOf(parsed, await files.ReadAsync(supervisor.Stopping))) ?? supervisor.StopCode);
    }

    private TimeSpan GraceOf(ParseResult parsed) => parsed.GetValue(grace) < TimeSpan.Zero
        ? throw new UsageException("--grace must not be negative.")
        : parsed.GetValue(grace) ?? JobOptions.DefaultGrace;

    private JobOptions JobOf(ParseResult parsed, IReadOnlyDictionary<string, string> variables) =>
        new(variables, GraceOf(parsed)) { DrainTime = parsed.GetValue(Graceful) ? GraceOf(parsed) : null };

    private static async Task<EnvironmentState> ReadFirstAsync(
        StoredEnvironment environment, FallbackFile? fallback, CancellationToken cancellationToken)
    {
        try
        {
            return await environment.ReadAsync(cancellationToken);
        }
        catch (LutraException failure) when (fallback is not null && HttpConnections.IsOutage(failure))
        {
            return fallback.Load(failure);
        }
    }

    // The program is stopped only once its next environment is at hand, so an outage or a bad value never leaves it down.
    private static async Task<ExitCode> KeepCurrentAsync(
        ISupervisor supervisor, JobOptions options, EnvironmentState state, FallbackFile? fallback,
        Func<CancellationToken, Task<EnvironmentState>> readNext)
    {
        var next = readNext(supervisor.Stopping);
        while (true)
        {
            supervisor.Stopping.ThrowIfCancellationRequested();
            var undoSave = fallback?.PrepareUndo();
            fallback?.Save(state.Layers);
            using var replaced = new CancellationTokenSource();
            options = options with { Variables = state.Variables, Replaced = replaced.Token };
            var (job, runTime) = (supervisor.RunAsync(options), Stopwatch.StartNew());
            while (await Task.WhenAny(job, next) == next && !supervisor.Stopping.IsCancellationRequested)
            {
                (state, next) = (await next, readNext(supervisor.Stopping));
                if (state.Variables.SequenceEqual(options.Variables))
                {
                    // The secrets may have been encrypted for a new key.
                    fallback?.Save(state.Layers);
                }
                else if (!replaced.IsCancellationRequested)
                {
                    ErrorOutput.Hint("The settings have changed. Restarting the program.");
                    await replaced.CancelAsync();
                }
            }

            if (await job is not { } code)
                continue;
            if (code != ExitCode.Ok && runTime.Elapsed < TrialTime && !supervisor.Stopping.IsCancellationRequested)
                undoSave?.Invoke();
            return code;
        }
    }
}
