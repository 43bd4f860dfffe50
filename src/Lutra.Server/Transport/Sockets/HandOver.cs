using System.IO.Pipelines;

namespace Lutra.Server.Transport.Sockets;

/// <summary>
/// Resumes the reader of a pipe on the thread of a writer that asks for it, which saves waking another one. Everything else, such as a
/// cancellation, resumes it on the thread pool, because the caller may hold a lock.
/// </summary>
internal sealed class HandOver : PipeScheduler
{
    private volatile Thread? flusher;
    private (Action<object?> Resume, object? State)? reader;

    /// <summary>Flushes a pipe that has this scheduler for its reader, and runs the reader until it waits again.</summary>
    public ValueTask<FlushResult> FlushAsync(PipeWriter writer)
    {
        ValueTask<FlushResult> flushing;
        flusher = Thread.CurrentThread;
        try
        {
            flushing = writer.FlushAsync();
        }
        finally
        {
            flusher = null;
        }

        if (reader is var (resume, state))
        {
            reader = null;
            resume(state);
        }

        return flushing;
    }

    public override void Schedule(Action<object?> action, object? state)
    {
        if (flusher == Thread.CurrentThread)
            reader = (action, state);
        else
            ThreadPool.Schedule(action, state);
    }
}
