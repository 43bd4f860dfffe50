using Lutra.Abstractions.Threading;

namespace Lutra.Recipes.Locks;

/// <summary>
/// Tells holders that their lease is overdue without using the thread pool. A starved pool stops renewals and timers alike, while the
/// holder's work may go on. The thread runs only while leases are held.
/// </summary>
internal static class LeaseWatchdog
{
    // A quarter of the safety margin of the shortest lease.
    private const int IntervalMillis = 50;

    private static readonly object Gate = new();
    private static readonly HashSet<HeldLease> Leases = [];
    private static bool isRunning;

    public static void Add(HeldLease lease)
    {
        lock (Gate)
        {
            // Without the thread, only their own timers watch the leases, until the next one tries again.
            if (!isRunning)
                isRunning = Boundary.Unowned.TryStartThread("Lutra lease watchdog", Run) is not null;
            Leases.Add(lease);
        }
    }

    public static void Remove(HeldLease lease)
    {
        lock (Gate)
            Leases.Remove(lease);
    }

    private static void Run()
    {
        lock (Gate)
        {
            do
            {
                Monitor.Wait(Gate, IntervalMillis);
                foreach (var lease in Leases.Where(lease => lease.Remaining <= TimeSpan.Zero).ToArray())
                {
                    // A thread each, because the callbacks of one holder may block.
                    if (Boundary.Unowned.TryStartThread("Lutra lease lost", lease.Lose) is not null)
                        Leases.Remove(lease);
                }
            }
            while (Leases.Count > 0);
            isRunning = false;
        }
    }
}
