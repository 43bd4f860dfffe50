using System.Diagnostics;
using Lutra.Abstractions.Threading;
using Lutra.Extensions.Hosting.Leaders;
using Lutra.Recipes.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Hosting.Scheduling;

/// <summary>
/// Runs a job on its schedule while this process leads the job's election. Each step follows from the record in the store alone, so any
/// process can continue where another has stopped.
/// </summary>
internal sealed class JobScheduler(
    IServiceProvider services, Type job, string name, Schedule schedule, ScheduledJobOptions options, ILogger logger) : ILeaderService
{
    // Timers miss changes of the time of day, and a fake clock that is advanced while one is being set. So the clock is also polled.
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ClockErrorMax = TimeSpan.FromMinutes(5);

    // A frequent job may well run past its next due time. Timers count up to about fifty days.
    private static readonly TimeSpan OverrunMin = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan OverrunMax = TimeSpan.FromDays(45);

    // After this many polls the record is read again, in case an operator has edited or deleted it.
    private const int PollsPerRead = 60;

    private readonly TimeProvider time = services.GetTime();
    private readonly LeaderServiceFailures health = services.GetRequiredService<LeaderServiceFailures>();

    // A new schedule counts from the start of the host and not from the election, which a run or a test's clock may precede.
    private DateTimeOffset since = services.GetTime().GetUtcNow();
    private string? warning;

    public async Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
    {
        var key = new JobRecordKey(services.GetStore(options.Store), name, leadership);
        try
        {
            // After a write that is refused, the host holds the election again.
            while (await StepAsync(key, leadership, cancellationToken).ConfigureAwait(false))
                cancellationToken.ThrowIfCancellationRequested();
        }
        finally
        {
            health.SetJobWarning(name, options.Store, null);
        }
    }

    private async Task<bool> StepAsync(JobRecordKey key, Leadership leadership, CancellationToken cancellationToken)
    {
        var record = await key.ReadAsync(cancellationToken).ConfigureAwait(false);
        if (record?.Schedule != schedule.Text)
            return await key.TryWriteAsync(Adopt(record), cancellationToken).ConfigureAwait(false);
        if (record.Last is { State: JobAttempt.Running } abandoned)
        {
            var failed = abandoned.Fail($"The process on {abandoned.By} died or lost its connection during the run.");
            return await key.TryWriteAsync(record with { Last = failed }, cancellationToken).ConfigureAwait(false);
        }

        var now = since = time.GetUtcNow();
        var retryAt = RetryTimeOf(record.Last, now);
        Warn(WarningOf(record, retryAt, now));

        if (record.Next <= now)
        {
            var due = schedule.Latest(record.Next, now);
            if (due > record.Next)
                logger.JobRunsMissed(name, record.Next, due);
            record = record with { Next = schedule.After(due) };
            if (due == record.Last?.Due)
                return await key.TryWriteAsync(record, cancellationToken).ConfigureAwait(false);
            if (now - due > options.MaxLateness)
            {
                logger.JobRunSkipped(name, due);
                return await key.TryWriteAsync(record, cancellationToken).ConfigureAwait(false);
            }

            record = record with { Last = new JobAttempt(due, Attempt: 1, Failures: 0, JobAttempt.Running, now, Environment.MachineName) };
        }
        else if (retryAt <= now && record.Last is { } last)
        {
            var retry = new JobAttempt(last.Due, last.Attempt + 1, last.Failures, JobAttempt.Running, now, Environment.MachineName);
            record = record with { Last = retry };
        }
        else
        {
            await WaitAsync(retryAt < record.Next ? retryAt.Value : record.Next, cancellationToken).ConfigureAwait(false);
            return true;
        }

        return await key.TryWriteAsync(record, cancellationToken).ConfigureAwait(false)
            && await key.TryWriteOutcomeAsync(await AttemptAsync(record, leadership, cancellationToken).ConfigureAwait(false))
                .ConfigureAwait(false);
    }

    private JobRecord Adopt(JobRecord? earlier)
    {
        var first = schedule.First(since, earlier?.Last?.Due);
        logger.JobScheduled(name, schedule.Text, first);
        return new JobRecord(schedule.Text, first, earlier?.Last, earlier?.LastSuccess);
    }

    /// <returns>Null if the attempt is not to be repeated.</returns>
    private DateTimeOffset? RetryTimeOf(JobAttempt? last, DateTimeOffset now)
    {
        if (last is not { State: JobAttempt.Failed or JobAttempt.Interrupted } || options.Retries == 0 || last.Failures > options.Retries)
            return null;
        var earliest = last.State == JobAttempt.Failed ? last.Started + options.RetryDelay : now;
        var retryAt = earliest > now ? earliest : now;
        return retryAt - last.Due > options.MaxLateness ? null : retryAt;
    }

    private string? WarningOf(JobRecord record, DateTimeOffset? retryAt, DateTimeOffset now) => record.Last switch
    {
        { } last when last.Due - now > ClockErrorMax =>
            $"The job '{name}' last ran for {last.Due:u} on {last.By}, which is in the future, and will not run before {record.Next:u}. "
            + $"Correct the clocks, and delete the key '{JobRecordKey.NameOf(name)}'.",
        { State: JobAttempt.Failed or JobAttempt.Interrupted } last
            when retryAt is null || (last.State == JobAttempt.Failed && retryAt >= record.Next) =>
            $"The job '{name}' has given up its run of {last.Due:u}: {last.Error ?? "It was interrupted."}",
        { State: JobAttempt.Failed } => warning,
        _ => null,
    };

    private void Warn(string? problem)
    {
        if (health.SetJobWarning(name, options.Store, warning = problem) && problem is not null)
            logger.JobNeedsAttention(problem);
    }

    private ITimer WarnOfOverrun(JobAttempt attempt, DateTimeOffset next) => Boundary.Unowned.StartTimer(
        time, () => Warn($"The job '{name}' is still in its run of {attempt.Due:u}, which holds up the later ones."),
        new TimeSpan(Math.Clamp((next - attempt.Started).Ticks, OverrunMin.Ticks, OverrunMax.Ticks)), Timeout.InfiniteTimeSpan);

    /// <returns>The record with the outcome of its running attempt.</returns>
    private async Task<JobRecord> AttemptAsync(JobRecord record, Leadership leadership, CancellationToken cancellationToken)
    {
        var attempt = record.Last!;
        using var overrun = WarnOfOverrun(attempt, record.Next);

        // Each attempt is a trace of its own, even if the host was started within one.
        Activity.Current = null;
        using var span = StoreDiagnostics.Of(services.GetStore(options.Store)).Source.StartActivity($"Job {name}");
        span?.SetTag("lutra.job", name).SetTag("lutra.job.due", $"{attempt.Due:O}").SetTag("lutra.job.attempt", attempt.Attempt);
        try
        {
            var scope = services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                var instance = (IScheduledJob)scope.ServiceProvider.GetRequiredService(job);
                var run = new ScheduledRun(attempt.Due, attempt.Attempt, record.LastSuccess)
                {
                    IsHeld = leadership.IsHeld,
                    FencingToken = leadership.FencingToken,
                };
                cancellationToken.ThrowIfCancellationRequested();
                await instance.RunAsync(run, cancellationToken).ConfigureAwait(false);
            }

            logger.JobSucceeded(name, attempt.Due);
            return record with { Last = attempt with { State = JobAttempt.Succeeded }, LastSuccess = attempt.Due };
        }
        catch (Exception failure) when (cancellationToken.IsCancellationRequested)
        {
            // Some libraries report a cancellation with an exception of their own.
            logger.JobInterrupted(failure is OperationCanceledException ? null : failure, name, attempt.Due);
            return record with { Last = attempt with { State = JobAttempt.Interrupted } };
        }
        catch (Exception failure)
        {
            span?.SetStatus(ActivityStatusCode.Error, failure.Message).SetTag("error.type", failure.GetType().FullName);
            logger.JobFailed(failure, name, attempt.Due, attempt.Attempt);
            return record with { Last = attempt.Fail(failure.Message) };
        }
    }

    private async Task WaitAsync(DateTimeOffset until, CancellationToken cancellationToken)
    {
        for (var polls = 0; polls < PollsPerRead && until - time.GetUtcNow() is { Ticks: > 0 } left; polls++)
        {
            // Timers count whole milliseconds, up to about fifty days.
            var millis = Math.Ceiling(Math.Min(left.TotalMilliseconds, int.MaxValue));
            using var timer = new CancellationTokenSource(TimeSpan.FromMilliseconds(millis), time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellationToken);
            await Task.Delay(PollInterval, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }
}
