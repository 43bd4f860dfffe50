namespace Lutra.Node.Watches;

/// <summary>The account that pays for the events in a watch's queue. Thread-safe.</summary>
internal interface IWatchMemory
{
    /// <summary>Charges memory that the watch can do without; false if there is none to spare.</summary>
    bool TryChargeSpare(long bytes);

    void Charge(long bytes);

    void Release(long bytes);
}
