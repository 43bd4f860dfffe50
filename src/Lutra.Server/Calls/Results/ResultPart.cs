using System.Collections.Immutable;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Server.Transport.Http2;

namespace Lutra.Server.Calls.Results;

/// <summary>The result of one operation while it is being sent.</summary>
internal sealed class ResultPart
{
    private readonly DeferredKeys? deferred;

    /// <param name="index">Its position in its transaction; null for the whole result.</param>
    public ResultPart(OperationResult result, int? index = null)
    {
        deferred = result as DeferredKeys;
        (Result, Index) = (deferred?.Shape ?? result, index);
        Parts = result is TransactionResult transaction ? [.. transaction.Results.Select(static (inner, at) => new ResultPart(inner, at))] : [];
    }

    /// <summary>The count of a range is known once its keys have been read.</summary>
    public OperationResult Result { get; private set; }

    public int? Index { get; }

    /// <summary>The results within a transaction.</summary>
    public ResultPart[] Parts { get; }

    /// <summary>Reads the keys; null if they are <see cref="InlineKeys"/>.</summary>
    public ResultCursor? Cursor => deferred?.Cursor;

    public ImmutableArray<KeyValue> InlineKeys => Result switch
    {
        RangeResult range => range.KeyValues,
        PutResult { Previous: { } previous } => [previous],
        DeleteResult { Previous.IsDefault: false } delete => delete.Previous,
        _ => [],
    };

    /// <summary>The number of keys, once they are measured.</summary>
    public long Keys { get; set; }

    /// <summary>Their size by <see cref="ResultFormat.SizeBytes"/>.</summary>
    public long KeyBytes { get; set; }

    /// <summary>The revision that wrote the last of them.</summary>
    public long LastModRevision { get; set; }

    /// <summary>Keys that are encoded but not yet part of the response.</summary>
    public SegmentedBuffer Encoded { get; } = new();

    public void KeysWereRead() => Result = deferred?.With([]) ?? Result;

    public void DiscardEncoded()
    {
        Encoded.Clear();
        foreach (var part in Parts)
            part.DiscardEncoded();
    }
}
