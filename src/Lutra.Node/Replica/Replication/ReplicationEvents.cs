using Lutra.Node.Replica.Apply;
using Lutra.Raft;

namespace Lutra.Node.Replica.Replication;

/// <summary>What <see cref="LogReplication"/> produces. Raised on the loop.</summary>
/// <param name="Committed">Entries are committed, in log order. They may not be durable here yet.</param>
/// <param name="StateReceived">A state from the leader is to replace the current one.</param>
/// <param name="ReadAnswered">A read index was confirmed or refused.</param>
internal sealed record ReplicationEvents(Action<IReadOnlyList<Entry>> Committed, Action<StateToInstall> StateReceived, Action<ReadAnswer> ReadAnswered);
