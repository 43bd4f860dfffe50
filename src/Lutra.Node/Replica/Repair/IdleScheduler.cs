using Lutra.Storage.Scheduling;

namespace Lutra.Node.Replica.Repair;

/// <summary>Runs no stages: tables and a log opened with it are only read, and new data stays in memory.</summary>
internal sealed class IdleScheduler : IScheduler
{
    public void Ready(IStage stage)
    {
        // No stage runs.
    }
}
