using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Cli.Supervision;

namespace Lutra.Cli.Commands.Programs;

/// <summary>Runs a command under a lock, or lists the lock's queue.</summary>
internal sealed class LockCommand : JobCommand
{
    private readonly Argument<string> name = new("name") { Description = "The name of the lock" };
    private readonly DurationOption wait = new(
        "--wait", "Give up after this time, such as 30s or 10m; 0 only tries [default: no limit; 0 with --cooldown]");

    private readonly DurationOption ttl = new("--ttl", "How long the lock outlives a holder that is killed or cut off [default: 30s]");
    private readonly Option<string?> value = new("--value") { Description = "What others see as the holder [default: HOST:PID]" };
    private readonly DurationOption cooldown = new(
        "--cooldown", "Do not run if the command was started this recently on any machine. For a cron job, use half its period or less");

    private readonly DurationOption grace = new("--grace", "With --graceful, the time from a request to stop to SIGKILL [default: 10s]");
    private readonly Option<bool> show = new("--show") { Description = "List the holder and the waiters instead of running a command" };

    public LockCommand()
        : base("lock", "Runs a command on one machine at a time")
    {
        Add(name);
        Add(Words);
        Add(wait);
        Add(ttl);
        Add(value);
        Add(cooldown);
        Add(Graceful);
        Add(grace);
        Add(show);
    }

    protected override Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var lockName = parsed.GetRequiredValue(name);
        if (parsed.GetValue(show))
        {
            Refuse(parsed, "cannot be combined with --show", wait, ttl, value, cooldown, Graceful, grace);
            return HasCommand(parsed)
                ? throw new UsageException("--show runs no command.")
                : ShowAsync(client, lockName, writer, cancellationToken);
        }

        if (!parsed.GetValue(Graceful))
            Refuse(parsed, "needs --graceful", grace);
        var pause = cooldown.Bounded(parsed, secondsMin: 1, daysMax: 365);
        var job = new LockedJob(client, lockName)
        {
            Value = TextFormat.ToBytes(parsed.GetValue(value) ?? $"{Environment.MachineName}:{Environment.ProcessId}"),
            TimeToLive = ttl.Bounded(parsed, secondsMin: 2, daysMax: 365) ?? new HoldOptions().TimeToLive,
            Wait = wait.Bounded(parsed, secondsMin: 0, daysMax: 49) ?? (pause is null ? Timeout.InfiniteTimeSpan : TimeSpan.Zero),
            CooldownTime = pause,
            DrainTime = parsed.GetValue(Graceful) ? grace.Bounded(parsed, secondsMin: 0, daysMax: 365) ?? JobOptions.DefaultGrace : null,
        };
        return SuperviseAsync(parsed, "NAME", job.RunAsync);
    }

    private static async Task<ExitCode> ShowAsync(
        ILutraClient client, string name, ResultWriter writer, CancellationToken cancellationToken)
    {
        var status = await client.Locks.StatusAsync(name, cancellationToken);
        if (writer.IsJson)
        {
            ResultWriter.Json(new JsonObject
            {
                ["name"] = name,
                ["holder"] = status.Holder is null ? null : JsonOf(status.Holder),
                ["waiters"] = new JsonArray([.. status.Waiters.Select(JsonOf)]),
            });
        }
        else if (status.Holder is { } holder)
        {
            writer.CompactRows(["state", "value", "token", "lease"], status.Waiters.Prepend(holder).Select((entry, at) => new[]
            {
                at == 0 ? "holder" : "waiter", ResultWriter.Text(entry.Value.Span), $"{entry.CreateRevision.Value}", $"{entry.Lease}",
            }));
        }
        else
        {
            ErrorOutput.Hint($"The lock {ResultWriter.Text(name)} is free.");
        }

        try
        {
            await new Cooldown(client, name).ReportAsync(cancellationToken);
        }
        catch (LutraException denied) when (denied.Error == LutraError.Denied)
        {
            // The user's permission covers only the queue.
        }

        return ExitCode.Ok;
    }

    private static JsonObject JsonOf(KeyValue entry) => new()
    {
        ["key"] = entry.KeyText(),
        ["value"] = entry.Text(),
        ["fencing_token"] = entry.CreateRevision.Value,
        ["lease"] = entry.Lease,
    };
}
