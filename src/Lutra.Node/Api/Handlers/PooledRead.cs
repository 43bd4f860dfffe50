using System.Threading.Tasks.Sources;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Inputs;

namespace Lutra.Node.Api.Handlers;

/// <summary>
/// A linearizable read that a caller awaits, with a reusable task source. Completes when a view pinned from then on is new enough.
/// </summary>
internal sealed class PooledRead(ReadHandler door) : ClientRead, IValueTaskSource, ICompletion
{
    private ManualResetValueTaskSourceCore<bool> source;
    private LutraException? failure;

    public long BeganAt { get; private set; }

    public ValueTask Begin(long deadlineMillis, long beganAt)
    {
        BeganAt = beganAt;
        DeadlineMillis = deadlineMillis;
        failure = null;
        return new ValueTask(this, source.Version);
    }

    public override void Ready() => door.UpToDate(this);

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
            source.SetResult(true);
    }

    void IValueTaskSource.GetResult(short token)
    {
        try
        {
            source.GetResult(token);
        }
        finally
        {
            source.Reset();
            door.Return(this);
        }
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => source.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        source.OnCompleted(continuation, state, token, flags);
}
