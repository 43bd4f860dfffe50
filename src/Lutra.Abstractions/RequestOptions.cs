namespace Lutra;

/// <summary>How fresh the result of a read must be.</summary>
public enum Consistency
{
    /// <summary>The read sees every write that was acknowledged before it began, on any node. Needs a majority.</summary>
    Linearizable,

    /// <summary>The read returns the state of the node that answers, which may be stale. Works without a majority.</summary>
    Local,
}

/// <summary>Options of a read. The default is linearizable.</summary>
/// <param name="Consistency">How fresh the result must be.</param>
public readonly record struct ReadOptions(Consistency Consistency = Consistency.Linearizable)
{
    /// <summary>The caller asks for fewer keys after <see cref="LutraError.TooLarge"/>, so a client may refuse a huge page.</summary>
    internal bool CanShrink { get; init; }

    /// <summary>A server refuses a snapshot with <see cref="LutraError.Overloaded"/> instead of waiting for others to end.</summary>
    internal bool NoWait { get; init; }
}

/// <summary>
/// Options of a write. A request that is repeated with the same <see cref="IdempotencyKey"/> within 24 hours is done once and gets the same
/// result; a different request with that key is rejected.
/// </summary>
/// <param name="IdempotencyKey">Names the request, so that it can be repeated safely; null: none.</param>
public readonly record struct WriteOptions(string? IdempotencyKey = null)
{
    /// <summary>The longest idempotency key, in bytes of UTF-8.</summary>
    public const int IdempotencyKeyBytesMax = 128;
}
