using Lutra.Cli.Output;
using Lutra.Cli.Supervision;
using Lutra.Recipes.Failures;
using Lutra.Recipes.Locks;

namespace Lutra.Cli.Commands.Programs;

/// <summary>Takes a lock, runs a command for no longer than its lease is certain to last, and releases it.</summary>
internal sealed class LockedJob(ILutraClient client, string name)
{
    // The lease counts as lost 9/10 of its time to live after a renewal. SIGTERM comes at 7/10, so an outage may last 6/10.
    private const int RenewalsPerLife = 10;
    private const int GracesPerLife = 5;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(2);

    private readonly LockQueue queue = new(client, name);
    private readonly Cooldown cooldown = new(client, name);
    private readonly string subject = $"The lock {ResultWriter.Text(name)}";
    private QueueEntry? entry;

    public required byte[] Value { get; init; }

    public required TimeSpan TimeToLive { get; init; }

    public required TimeSpan Wait { get; init; }

    public TimeSpan? CooldownTime { get; init; }

    public TimeSpan? DrainTime { get; init; }

    public async Task<ExitCode> RunAsync(Supervisor supervisor)
    {
        var stopping = supervisor.Stopping;
        ExitCode? code = null;
        try
        {
            if ((CooldownTime is not null && await cooldown.ReportAsync(stopping)) || await AcquireAsync(stopping) is not { } held)
                return ExitCode.LockBusy;
            if (CooldownTime is { } time && !await cooldown.TryBeginAsync(held, time, Value, stopping))
                return ExitCode.LockBusy;
            var variables = new Dictionary<string, string> { ["LUTRA_FENCING_TOKEN"] = $"{held.Revision.Value}" };
            code = await supervisor.RunAsync(new JobOptions(variables, TimeToLive / GracesPerLife)
            {
                DrainTime = DrainTime,
                TimeLeft = () => held.Lease.Remaining,
                Revoked = held.Lease.Lost,
            });
            return code ?? ReportLoss(held.Lease);
        }
        catch
        {
            await cooldown.CancelAsync();
            throw;
        }
        finally
        {
            var release = ReleaseAsync();
            await release.WaitAsync(code is null ? LeaveTimeout : ReleaseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (code is not null && !release.IsCompleted)
                ErrorOutput.Note($"{subject} could not be released. It expires by itself.");
        }
    }

    private ExitCode ReportLoss(HeldLease lease)
    {
        var isRevoked = lease.Lost.IsCancellationRequested && lease.Remaining > TimeSpan.Zero;
        ErrorOutput.Write($"{subject} was lost: {(isRevoked ? "it was revoked" : "it was not renewed in time")}. The command was stopped.");
        if (!isRevoked && lease.RenewalFault is { } cause)
            ErrorOutput.Hint($"Cause: {cause}");
        return ExitCode.LockLost;
    }

    private async Task<QueueEntry?> AcquireAsync(CancellationToken stopping)
    {
        if (Wait == TimeSpan.Zero && await ReportHolderAsync("", stopping))
            return null;
        using var timer = new CancellationTokenSource(Wait);
        var reporter = new FailureReporter(
            ClientFailures.Of(client), $"{subject} cannot be acquired for now.", $"{subject} can be acquired again.");
        using var attempts = reporter.Track();
        var options = new HoldOptions { TimeToLive = TimeToLive, RenewalsPerLife = RenewalsPerLife, Attempts = attempts };
        while (true)
        {
            try
            {
                entry = await QueueEntry.TakeAsync(client, name, Value, options, stopping);
                if (!timer.IsCancellationRequested)
                    await ReportHolderAsync(" Waiting.", stopping);
                if (!await entry.TryHoldAsync(timer.Token, stopping))
                    break;

                // Just after an outage, the lease may have too little time left to start on.
                while (entry.Lease.Remaining < TimeToLive / 2 && !entry.Lease.Lost.IsCancellationRequested)
                    await Task.Delay(RetryDelay, stopping);
                if (!entry.Lease.Lost.IsCancellationRequested)
                    return entry;
            }
            catch (LutraException failure) when (entry is not null && IsOutage(failure.Error))
            {
                // A waiter that has reached the store once outlives outages, at the cost of its place in the queue.
                attempts.Failed(failure);
            }

            if (timer.IsCancellationRequested)
                break;
            await Task.WhenAll(entry.DisposeAsync().AsTask(), Task.Delay(RetryDelay, stopping)).WaitAsync(stopping);
        }

        ErrorOutput.Hint($"{subject} is busy. The command was not started.");
        return null;
    }

    private static bool IsOutage(LutraError error) =>
        error is LutraError.LeaseNotFound or LutraError.Unavailable or LutraError.OutcomeUnknown or LutraError.Overloaded
            or LutraError.Stopped;

    // Returns whether somebody else holds the lock.
    private async Task<bool> ReportHolderAsync(string consequence, CancellationToken stopping)
    {
        if ((await queue.FirstAsync(keysOnly: false, stopping)).Holder is not { } holder || holder.Lease == entry?.Lease.Id)
            return false;
        var who = holder.Value.IsEmpty ? $"lease {holder.Lease}" : ResultWriter.Text(holder.Value.Span);
        ErrorOutput.Hint($"{subject} is held by {who}.{consequence}");
        return true;
    }

    private async Task ReleaseAsync()
    {
        if (entry is null)
            return;
        await entry.DisposeAsync();
        await entry.Lease.Revoking;
    }
}
