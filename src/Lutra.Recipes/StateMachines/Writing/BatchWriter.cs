using System.Threading.Channels;
using Lutra.Recipes.Diagnostics;
using Lutra.Recipes.StateMachines.Copy;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Writing;

/// <summary>
/// Appends one process's submissions to a state machine's log, one batch at a time. It repeats a batch until the process's copy has
/// applied it. That is safe, because the batch has its own key for as long as the head stays, and a copy that has seen the head move has
/// seen every earlier batch.
/// </summary>
internal sealed class BatchWriter(StoredMachine stored, LogFollower follower, CopyStatus status)
{
    private const int WaitingMax = 100_000;
    private const int BatchBytesMax = 256 * 1024;

    // More than a batch has commands, so that the notes keep up. Together they stay below the limit of a request.
    private const int ExceptionsMax = 12_000;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    private readonly Channel<Submission> waiting = Channel.CreateBounded<Submission>(WaitingMax);

    /// <exception cref="LutraException">Too many are waiting, or the writer has ended.</exception>
    public void Add(Submission submission)
    {
        if (!waiting.Writer.TryWrite(submission))
            throw status.Current.Failure ?? new LutraException(LutraError.Overloaded, $"{WaitingMax} commands are already waiting.");
    }

    /// <summary>Appends a record of the library's own, and waits until this process's copy has applied it.</summary>
    public async Task WriteAsync(LogRecord record, CancellationToken cancellationToken)
    {
        var submission = new Submission(record);
        using var abandonment = cancellationToken.Register(submission.Abandon);
        await waiting.Writer.WriteAsync(submission, cancellationToken).ConfigureAwait(false);
        await submission.Result.ConfigureAwait(false);

        // The batch ends before the status shows it.
        await follower.FinishBatchAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Runs until <see cref="Complete"/> was called and all submissions have ended.</summary>
    public async Task RunAsync(CancellationToken ending)
    {
        // A batch serves many callers, each of which has a span for its command.
        using var untraced = StoreDiagnostics.Suppress();
        for (var number = 1L; await waiting.Reader.WaitToReadAsync(CancellationToken.None).ConfigureAwait(false); number++)
        {
            // Submissions stay in the queue while the copy loads, so those that time out meanwhile are certainly not applied.
            await status.WaitAsync(now => now.Cursor is not null || now.Failure is not null, CancellationToken.None).ConfigureAwait(false);
            var submissions = Take();
            var batch = new Batch($"{follower.Writer}-{number}", submissions);
            try
            {
                follower.OwnBatch = batch;
                await AppendWithNotesAsync(batch, submissions, ending).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                batch.Fail(ending.IsCancellationRequested ? CopyStatus.Disposed() : failure);
            }
        }
    }

    public void Complete() => waiting.Writer.TryComplete();

    private List<Submission> Take()
    {
        List<Submission> taken = [];
        for (var bytes = 0L; waiting.Reader.TryPeek(out var next) && (bytes == 0 || bytes + next.Record.Length <= BatchBytesMax);)
        {
            if (!waiting.Reader.TryRead(out _) || !next.TryClaim())
                continue;
            taken.Add(next);
            bytes += next.Record.Length;
        }

        return taken;
    }

    private byte[] RecordsOf(List<Submission> submissions)
    {
        using var records = new MemoryStream();
        submissions.ForEach(submission => records.Write(submission.Record));

        // A large command may need the whole request.
        var notes = follower.OwnExceptions.Report(records.Length > BatchBytesMax ? 0 : ExceptionsMax);
        notes.Add(status.Seniority.Rank.ToNote());
        if (status.Seniority.Doubt is not null)
            notes.Add(LogNote.InDoubt);
        notes.ForEach(note => records.Write(new LogRecord(Note: note).Encode()));

        if (submissions.Exists(submission => submission.WantsSnapshot))
            records.Write(new LogRecord(SnapshotAfter: status.Current.SnapshotPosition).Encode());
        return records.ToArray();
    }

    private async Task AppendWithNotesAsync(Batch batch, List<Submission> submissions, CancellationToken ending)
    {
        try
        {
            await AppendAsync(batch, RecordsOf(submissions), ending).ConfigureAwait(false);
        }
        catch (LutraException failure) when (failure.Error == LutraError.TooLarge && submissions is [{ IsCommand: true } command])
        {
            // The largest commands fit only without notes. Other copies then treat the batch like one of 0.7.0.
            await AppendAsync(batch, command.Record, ending).ConfigureAwait(false);
        }
    }

    private async Task AppendAsync(Batch batch, byte[] records, CancellationToken ending)
    {
        // The status is read before the batch is checked: the copy ends a batch before it publishes a later head.
        while (await status.LoadedAsync(ending).ConfigureAwait(false) is { Cursor: { } at } seen && !batch.HasEnded)
        {
            var earlier = batch.SentAt?.HeadRevision == at.HeadRevision ? batch.SentAt : null;
            batch.SentAt = at;
            try
            {
                if (!await stored.AppendAsync(at, batch.Name, records, ending).ConfigureAwait(false))
                    batch.SentAt = earlier;
            }
            catch (LutraException failure)
            {
                if (failure.CertainlyNotDone)
                    batch.SentAt = earlier;
                if (!stored.IsTransient(failure))
                    throw;
                status.LastOutage = failure;
                await Task.Delay(RetryDelay, ending).ConfigureAwait(false);
                continue;
            }

            await follower.CatchUpAsync(seen, now => batch.HasEnded || now.Cursor!.HeadRevision != at.HeadRevision, ending)
                .ConfigureAwait(false);
        }
    }
}
