using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Commands;

/// <summary>Metadata of a command.</summary>
/// <param name="TimeMillis">The leader's time when it appended the entry, in Unix milliseconds. It may decrease along the log.</param>
/// <param name="IdempotencyKey">At most <see cref="WriteOptions.IdempotencyKeyBytesMax"/> bytes; null if none.</param>
internal readonly record struct CommandEnvelope(
    ProposalId Proposal, long TimeMillis, string? IdempotencyKey = null, Caller Caller = default);
