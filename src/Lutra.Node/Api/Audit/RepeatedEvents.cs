using Lutra.Abstractions.Threading;

namespace Lutra.Node.Api.Audit;

/// <summary>
/// Logs events that clients can cause at will: the first of each kind at once, and the number of the rest after ten seconds. Thread-safe.
/// </summary>
internal sealed class RepeatedEvents(TimeProvider time, Action<string> log)
{
    public const int KindsMax = 50;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly Dictionary<string, long> repeats = [];
    private long others;
    private ITimer? timer;

    /// <param name="detail">Follows the kind in the first line.</param>
    public void Count(string kind, string detail = "")
    {
        lock (gate)
        {
            timer ??= Boundary.Unowned.StartTimer(time, Flush, Interval, Timeout.InfiniteTimeSpan);
            if (repeats.TryGetValue(kind, out var count))
            {
                repeats[kind] = count + 1;
            }
            else if (repeats.Count < KindsMax)
            {
                repeats[kind] = 0;
                log(kind + detail);
            }
            else
            {
                others++;
            }
        }
    }

    /// <summary>Ends the current interval.</summary>
    public void Flush()
    {
        lock (gate)
        {
            timer?.Dispose();
            foreach (var (kind, count) in repeats.Where(static each => each.Value > 0))
                log($"{kind} ({count} more in the last 10 s)");
            if (others > 0)
                log($"{others} more of other users or addresses in the last 10 s");
            repeats.Clear();
            (timer, others) = (null, 0);
        }
    }
}
