using Lutra.Node.Replica.Apply;
using Lutra.Raft;

namespace Lutra.Node.Replica.State;

/// <summary>What <see cref="StateMachine"/> reports.</summary>
/// <param name="Applied">Readers see everything up to this index. Raised on the loop.</param>
/// <param name="Installed">A received state has replaced everything and is durable. Raised on the loop.</param>
/// <param name="ConfigurationApplied">Raised on the applier's thread, before the tables can contain the configuration.</param>
internal sealed record StateMachineEvents(Action<LogIndex> Applied, Action<StateToInstall> Installed, Action<LogIndex, Configuration> ConfigurationApplied);
