using Lutra.Recipes.StateMachines.Json;

namespace Lutra.Recipes.StateMachines.Log;

/// <summary>A record on its way into a state machine's log, and its caller.</summary>
internal sealed class Submission(LogRecord record)
{
    private readonly TaskCompletionSource<object?> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int isClaimed;

    public byte[] Record { get; } = record.Encode();

    public bool WantsSnapshot { get; } = record.Enable > 0;

    public bool IsCommand { get; } = !record.Command.IsEmpty;

    public Task<object?> Result => result.Task;

    /// <summary>Both the writer and a caller that gives up claim it. If the caller is first, the record is never sent.</summary>
    public bool TryClaim() => Interlocked.Exchange(ref isClaimed, 1) == 0;

    public void Abandon() => result.TrySetCanceled();

    public void End(CommandOutcome outcome)
    {
        if (outcome.Thrown is { } thrown)
            result.TrySetException(thrown);
        else
            result.TrySetResult(outcome.Result);
    }
}

/// <summary>Records that one process appends together. Their callers get the outcomes from that process's copy.</summary>
/// <param name="name">Unique among all batches.</param>
internal sealed class Batch(string name, List<Submission> submissions)
{
    private volatile LogCursor? sentAt;

    public string Name => name;

    public bool HasCommands { get; } = submissions.Exists(submission => submission.IsCommand);

    /// <summary>The writer's place in the log at the attempts that may have stored it; null while it is certainly not stored.</summary>
    public LogCursor? SentAt
    {
        get => sentAt;
        set => sentAt = value;
    }

    /// <summary>No caller waits for it any longer.</summary>
    public bool HasEnded => submissions.TrueForAll(submission => submission.Result.IsCompleted);

    /// <summary>The process that has appended a stored batch.</summary>
    public static string WriterOf(KeyValue stored)
    {
        var key = stored.KeyText();
        return key[(key.LastIndexOf('/') + 1)..].Split('-')[0];
    }

    public bool Is(KeyValue stored) => stored.KeyText().EndsWith(name, StringComparison.Ordinal);

    public void End(List<CommandOutcome> outcomes)
    {
        foreach (var (submission, outcome) in submissions.Zip(outcomes))
            submission.End(outcome);
    }

    public void Fail(Exception failure)
    {
        var thrown = SentAt is null
            ? failure
            : new LutraException(LutraError.OutcomeUnknown, $"The command may or may not have been applied: {failure.Message}", failure);
        submissions.ForEach(submission => submission.End(new CommandOutcome(null, thrown)));
    }
}
