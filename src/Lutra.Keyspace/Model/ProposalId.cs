namespace Lutra.Keyspace.Model;

/// <summary>
/// Identifies a proposal uniquely: the random number of the proposing process and a counter. Requests are completed by this id, because
/// another entry may take the index.
/// </summary>
internal readonly record struct ProposalId(ulong Origin, ulong Number);
