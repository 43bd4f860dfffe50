namespace Lutra.Protocol.Transactions;

/// <summary>A request to drop versions that were overwritten or deleted before a revision.</summary>
internal sealed record CompactBody
{
    public required long Revision { get; init; }
}

/// <param name="Revision">The store's revision.</param>
internal sealed record CompactReply(long Revision);
