namespace Lutra.Node.Api.Results;

/// <summary>The hash of a node's versions of keys.</summary>
/// <param name="Revision">The store's revision at the time of reading.</param>
/// <param name="HashedUpTo">The last revision included.</param>
/// <param name="CompactRevision">The compact revision at that time; none if nothing was compacted.</param>
internal sealed record RevisionHashResult(Revision Revision, uint Hash, Revision HashedUpTo, Revision CompactRevision);
