using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Reads;
using Lutra.Raft;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Replica.Apply;

/// <param name="Wake">The applier has work.</param>
/// <param name="Applied">Readers see everything up to this index.</param>
/// <param name="Published">A new revision is visible to readers.</param>
/// <param name="LeasesChanged">Changes of leases, in order, already visible to readers.</param>
/// <param name="AuthChanged">Changes of tokens and users, in order, before they are visible to readers.</param>
/// <param name="ConfigurationApplied">A configuration was applied at this index.</param>
/// <param name="StateInstalled">An installed state replaced everything and is durable.</param>
internal sealed record ApplierEvents(
    Action<IStage> Wake,
    Action<LogIndex> Applied,
    Action Published,
    Action<IReadOnlyCollection<LeaseChange>> LeasesChanged,
    Action<IReadOnlyList<AuthEvent>> AuthChanged,
    Action<LogIndex, Configuration> ConfigurationApplied,
    Action<StateToInstall> StateInstalled);
