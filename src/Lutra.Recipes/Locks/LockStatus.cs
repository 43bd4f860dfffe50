namespace Lutra;

/// <summary>
/// The holder of a lock and those who wait for it. Each is described by its key in the store: the value is what it has published, and
/// <see cref="KeyValue.CreateRevision"/> is its fencing token.
/// </summary>
public sealed class LockStatus
{
    internal LockStatus(List<KeyValue> entries) => (Holder, Waiters) = (entries.FirstOrDefault(), [.. entries.Skip(1)]);

    /// <summary>The holder; null if the lock is free.</summary>
    public KeyValue? Holder { get; }

    /// <summary>The waiters, in the order in which they will get the lock.</summary>
    public IReadOnlyList<KeyValue> Waiters { get; }
}
