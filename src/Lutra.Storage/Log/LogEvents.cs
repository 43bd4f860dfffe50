using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Storage.Log;

/// <summary>Callbacks of the log, called on whichever thread finished the write.</summary>
/// <param name="HardStatePersisted">This hard state is durable.</param>
/// <param name="Persisted">The log is durable up to this position.</param>
/// <param name="Failed">A write or sync failed: the node must stop, because nothing later can be acknowledged.</param>
/// <param name="StartMoved">The log was cut or reset and now begins after this position.</param>
internal sealed record LogEvents(
    Action<HardState> HardStatePersisted, Action<LogPosition> Persisted, Action<DiskException> Failed, Action<LogPosition> StartMoved);
