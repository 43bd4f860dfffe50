using Lutra.Node.Watches;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads.Watches;

/// <summary>
/// The account of a watch's connection, which often has no memory to spare. A watch must then read its events from the tables. When the
/// watch is closed, it must have returned all that it was charged.
/// </summary>
internal sealed class ScarceMemory(Random random) : IWatchMemory
{
    private readonly double refusedShare = random.OneOf([0, 0.05, 0.3, 0.9]);

    public long ChargedBytes { get; private set; }

    public bool TryChargeSpare(long bytes)
    {
        if (random.Chance(refusedShare))
            return false;
        Charge(bytes);
        return true;
    }

    public void Charge(long bytes) => ChargedBytes += bytes;

    public void Release(long bytes) => ChargedBytes -= bytes;

    public void RequireReleased()
    {
        if (ChargedBytes != 0)
            throw new InvalidOperationException($"I14: a watch that is closed is still charged {ChargedBytes} bytes.");
    }
}
