using System.Text.Json.Serialization;

namespace Lutra.Protocol.Keys;

/// <summary>The answer to a put.</summary>
/// <param name="Revision">The revision of the write.</param>
/// <param name="Previous">The key before the write, if requested and present.</param>
internal sealed record PutReply(long Revision, KeyValueBody? Previous = null)
{
    /// <summary>For clients that only check success.</summary>
    public bool Success { get; init; } = true;

    /// <summary>The lease of the key; 0: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Lease { get; init; }
}

/// <summary>The answer to a put whose <c>client_id</c> and <c>request_id</c> were used before for another one, which stays.</summary>
internal sealed record DuplicateReply
{
    public bool Success { get; init; } = true;

    public bool Duplicate { get; init; } = true;
}

/// <summary>The answer to a write under <c>/kv</c>.</summary>
internal sealed record KvReply(string Status, long Revision, long? Deleted = null);

/// <summary>The answer to a delete.</summary>
/// <param name="Revision">The store's revision, unchanged if no key was deleted.</param>
/// <param name="Deleted">The number of deleted keys.</param>
/// <param name="Previous">The deleted keys, if requested.</param>
internal sealed record DeleteReply(long Revision, long Deleted, IReadOnlyList<KeyValueBody>? Previous = null);

/// <summary>A page of keys in order.</summary>
/// <param name="Revision">The store's revision when it was read.</param>
/// <param name="Count">The number of keys in the whole range.</param>
/// <param name="More">Whether the range has more keys than this page.</param>
/// <param name="Next">The value of <c>after</c> for the next page; <paramref name="NextBase64"/> if it is not UTF-8.</param>
internal sealed record PageReply(
    long Revision, long Count, bool More, IReadOnlyList<KeyValueBody> Keys, string? Next = null, byte[]? NextBase64 = null);
