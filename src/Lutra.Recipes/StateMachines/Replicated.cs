using System.Text.Json;
using Lutra.Recipes.Diagnostics;
using Lutra.Recipes.StateMachines.Copy;
using Lutra.Recipes.StateMachines.Json;
using Lutra.Recipes.StateMachines.Log;
using Lutra.Recipes.StateMachines.Writing;
using Lutra.Recipes.Updates;

namespace Lutra;

/// <summary>
/// This process's copy of a state machine. Commands and reads are linearizable across all processes, and a command that returns was applied
/// exactly once. Thread-safe.
/// </summary>
public sealed class Replicated<TState, TCommand, TResult> : IAsyncDisposable, IDisposable
    where TState : class, IStateMachine<TCommand, TResult>, new()
{
    private static readonly TimeSpan SavingTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ApplyTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly StateJson<TState, TCommand, TResult> json;
    private readonly StateMachineOptions options;
    private readonly StoreDiagnostics diagnostics;
    private readonly LogFollower follower;
    private readonly BatchWriter writer;
    private readonly NoteSender notes;
    private readonly CancellationTokenSource ending = new();
    private readonly Lazy<Task> stopping;

    /// <summary>Begins to load. Calls wait for that.</summary>
    internal Replicated(ILutraClient client, string prefix, JsonSerializerOptions json, StateMachineOptions options)
    {
        var stored = new StoredMachine(client, prefix);
        (this.json, this.options) = (new(json), options.ValidCopy());
        Status = new CopyStatus(stored.Prefix, this.options);
        diagnostics = StoreDiagnostics.Of(client);
        follower = new LogFollower(stored, this.json, this.options, Status);
        var policy = new SnapshotPolicy(this.options);
        writer = new BatchWriter(stored, follower, Status);
        notes = new NoteSender(follower, writer, Status, policy);
        var scheduler = new SnapshotScheduler(follower, writer, notes, Status, policy);
        FinalSnapshot = new FinalSnapshot(stored, follower, scheduler, notes, policy, Status);
        using (ExecutionContext.IsFlowSuppressed() ? default(AsyncFlowControl?) : ExecutionContext.SuppressFlow())
        {
            var (following, writing) = (Task.Run(() => follower.RunAsync(ending.Token)), Task.Run(() => writer.RunAsync(ending.Token)));
            var timing = Task.Run(() => Task.WhenAll(
                RepeatAsync(scheduler.RequestWhenDueAsync), RepeatAsync(notes.ReportAsync), RepeatAsync(notes.CallRollAsync)));
            stopping = new(() => StopAsync(following, Task.WhenAll(writing, timing)));
        }
    }

    /// <summary>The enabled version, as far as this copy has applied the log; 0 until it has loaded.</summary>
    public int Version => Status.Current.Version;

    internal CopyStatus Status { get; }

    internal FinalSnapshot FinalSnapshot { get; }

    /// <summary>
    /// Appends a command to the log, and returns its result once this copy has applied it. Failures of servers are retried until the
    /// timeout, without applying the command twice. If <c>Apply</c> throws, the caller gets that exception.
    /// </summary>
    /// <exception cref="LutraException">
    /// The store refuses the command, or was unavailable until the timeout. If <see cref="LutraException.CertainlyNotDone"/> is false, the
    /// command may have been applied. The same holds after a cancellation.
    /// </exception>
    /// <exception cref="StateMachineException">JSON does not restore the command, or this copy cannot go on.</exception>
    public async ValueTask<TResult> SubmitAsync(TCommand command, CancellationToken cancellationToken = default)
    {
        var record = new LogRecord(json.Encode(command), options.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var appended = diagnostics.IsEnabled ? TraceAsync(command, record, cancellationToken) : AppendAsync(record, cancellationToken);
        return (TResult)(await appended.ConfigureAwait(false))!;
    }

    /// <summary>Runs a function on the state, which has every command that was acknowledged before this call, in any process.</summary>
    /// <param name="read">
    /// Must be quick, because commands wait for it. It must not change the state, and must copy any mutable part that it returns.
    /// </param>
    /// <exception cref="LutraException">The store denies the read, or was unavailable until the timeout.</exception>
    /// <exception cref="StateMachineException">This copy cannot go on.</exception>
    public async ValueTask<T> ReadAsync<T>(Func<TState, T> read, CancellationToken cancellationToken = default)
    {
        Synchronous.Require(read);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(options.Timeout);
        try
        {
            return await follower.ReadAsync(state => read((TState)state), timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw TimedOut(LutraError.Unavailable, "The read timed out.");
        }
    }

    /// <summary>
    /// Gives all later commands this <see cref="CommandContext.Version"/>. Call it once every process runs code that knows the version,
    /// because the others stop. It returns after a snapshot, so no command of an earlier version is applied again. It can be repeated.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The version exceeds <see cref="StateMachineOptions.Version"/>.</exception>
    /// <inheritdoc cref="SubmitAsync" path="/exception"/>
    public async ValueTask EnableVersionAsync(int version, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(version, options.Version);
        while (await ReadAsync(_ => Status.Current.Cursor?.Head.Version ?? 0, cancellationToken).ConfigureAwait(false) < version)
        {
            await AppendAsync(new LogRecord(Enable: version), cancellationToken).ConfigureAwait(false);
            if (await follower.FinishSavingAsync(cancellationToken).ConfigureAwait(false) >= version)
                return;
        }
    }

    /// <summary>Stops following the log, after a snapshot if this copy has submitted commands. Waiting calls fail.</summary>
    public ValueTask DisposeAsync() => new(stopping.Value);

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose() => stopping.Value.GetAwaiter().GetResult();

    private ValueTask<object?> TraceAsync(TCommand command, LogRecord record, CancellationToken cancellationToken) =>
        diagnostics.RunAsync(nameof(SubmitAsync), target =>
        {
            target.Span?.SetTag("lutra.state_machine", Status.Prefix).SetTag("lutra.command", command!.GetType().Name);
            return AppendAsync(record, cancellationToken);
        });

    private async ValueTask<object?> AppendAsync(LogRecord record, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var submission = new Submission(record);
        writer.Add(submission);
        Task ended = submission.Result.WaitAsync(options.Timeout, cancellationToken);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isUnsent = submission.TryClaim();
        submission.Abandon();
        if (!submission.Result.IsCanceled)
            return await submission.Result.ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        throw isUnsent
            ? TimedOut(LutraError.Unavailable, "The command timed out before it was sent.")
            : TimedOut(LutraError.OutcomeUnknown, "The command timed out, and may or may not have been applied.");
    }

    private async Task RepeatAsync(Func<CancellationToken, Task> duty)
    {
        using var untraced = StoreDiagnostics.Suppress();
        while (!ending.IsCancellationRequested)
        {
            try
            {
                await duty(ending.Token).ConfigureAwait(false);
            }
            catch (Exception)
            {
                // This process may only read, or the store is full, or the copy has failed and has reported that.
                await Task.Delay(RetryDelay, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private LutraException TimedOut(LutraError error, string message) =>
        Status.LastOutage is { } cause ? new(error, $"{message} An attempt failed: {cause.Message}", cause) : new(error, message);

    private async Task StopAsync(Task following, Task writing)
    {
        if (Status.ApplyTime < ApplyTimeout && !FinalSnapshot.HasBegun)
        {
            // The callers of the last batch can return before the status shows it.
            await follower.FinishBatchAsync(CancellationToken.None).WaitAsync(ApplyTimeout)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Status.Seniority.HasSubmitted && Status.Current.HasUnsavedCommands)
                await FinalSnapshot.TakeAsync(CancellationToken.None).ConfigureAwait(false);
        }

        if (Status.ApplyTime < ApplyTimeout && !FinalSnapshot.IsOutOfTime)
        {
            using var timeout = new CancellationTokenSource(SavingTimeout);
            await notes.LeaveAsync(timeout.Token).ConfigureAwait(false);
            await ((Task)follower.FinishSavingAsync(timeout.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await ending.CancelAsync().ConfigureAwait(false);

        // An Apply that hangs must not keep the process from ending.
        await following.WaitAsync(ApplyTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Status.Close();
        writer.Complete();
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
