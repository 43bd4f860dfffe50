namespace Lutra;

/// <summary>Limits of a request. Larger ones are rejected with <see cref="LutraError.TooLarge"/> before anything is written.</summary>
public static class LutraLimits
{
    /// <summary>The longest key, in bytes: 64 KiB. Not configurable, because indexes hold whole keys.</summary>
    public const int KeySizeBytesMax = 64 * 1024;

    /// <summary>The default limit for a whole request, in bytes: 1.5 MiB, as in etcd.</summary>
    public const int RequestSizeBytesMax = 1536 * 1024;

    /// <summary>
    /// The default limit for the compares, and for the operations of each branch, of a transaction, as in etcd. Nested transactions share
    /// it.
    /// </summary>
    public const int TransactionOperationsMax = 128;

    /// <summary>The most keys that a tool writes as one revision: enough to replace all keys of the largest settings document.</summary>
    internal const int AtomicWriteKeysMax = 8192;
}
