namespace Lutra.Client.Retry;

/// <summary>What a repeated call would do.</summary>
public enum CallSafety
{
    /// <summary>Nothing: it only reads.</summary>
    Read,

    /// <summary>Nothing: the store recognizes the repeat by its idempotency key.</summary>
    WriteWithKey,

    /// <summary>It may write twice, so it is repeated only if the first attempt was certainly not done.</summary>
    WriteOnce,
}
