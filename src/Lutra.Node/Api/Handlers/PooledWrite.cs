using System.Threading.Tasks.Sources;
using Lutra.Keyspace.Model;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Inputs;

namespace Lutra.Node.Api.Handlers;

/// <summary>A write that a caller awaits. The object is its own task source and returns to the pool after the result was read.</summary>
internal sealed class PooledWrite(WriteHandler door) : ClientWrite, IValueTaskSource<OperationResult>, ICompletion
{
    // The completion queue is the memory barrier between writing and reading these fields.
    private ManualResetValueTaskSourceCore<OperationResult> source;
    private OperationResult? result;
    private LutraException? failure;

    public long BeganAt { get; private set; }

    /// <summary>The result. Read this before the request is posted, and await it once.</summary>
    public ValueTask<OperationResult> Ended => new(this, source.Version);

    public void Begin(ulong number, byte[] command, long deadlineMillis, long beganAt)
    {
        BeganAt = beganAt;
        (Number, Command, DeadlineMillis) = (number, command, deadlineMillis);
        (Term, Position) = (default, default);
    }

    public override void Applied(in AppliedEntry entry)
    {
        if (entry.Refusal is { } refusal)
            failure = new LutraException(refusal.Error, refusal.Message);
        else
            result = entry.Result;
        door.Applied(this);
    }

    public override void Failed(LutraError error, string message)
    {
        failure = door.RefusalOf(error, message);
        door.Failed(this, error);
    }

    public void Run()
    {
        if (failure is not null)
            source.SetException(failure);
        else
            source.SetResult(result!);
    }

    OperationResult IValueTaskSource<OperationResult>.GetResult(short token)
    {
        try
        {
            return source.GetResult(token);
        }
        finally
        {
            (Command, result, failure) = (default, null, null);
            source.Reset();
            door.Return(this);
        }
    }

    ValueTaskSourceStatus IValueTaskSource<OperationResult>.GetStatus(short token) => source.GetStatus(token);

    void IValueTaskSource<OperationResult>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        source.OnCompleted(continuation, state, token, flags);
}
