using Lutra.Storage.Scheduling;

namespace Lutra.Node.Backup.Restore;

/// <summary>Runs stages on the caller's thread, for tools that may block.</summary>
internal sealed class InlineScheduler : IScheduler
{
    private readonly Queue<IStage> ready = [];

    public void Ready(IStage stage)
    {
        if (!ready.Contains(stage))
            ready.Enqueue(stage);
    }

    /// <summary>Returns when no stage has work.</summary>
    public void Run()
    {
        while (ready.TryDequeue(out var stage))
        {
            while (stage.Step())
            {
                // Step does the work.
            }
        }
    }
}
