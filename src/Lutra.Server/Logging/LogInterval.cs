namespace Lutra.Server.Logging;

/// <summary>Lets a message that clients can cause at will be logged once in ten seconds. Thread-safe.</summary>
internal sealed class LogInterval(TimeProvider time)
{
    private const int CausesMax = 3;

    private static readonly TimeSpan Length = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();

    // Those that were logged in the current interval.
    private readonly HashSet<string> causes = [];
    private long beganAt;

    /// <param name="cause">A few different ones are logged in one interval, so that a frequent cause does not hide a rare one.</param>
    /// <returns>False if the message must be left out.</returns>
    public bool TryBegin(string cause = "")
    {
        lock (gate)
        {
            if (causes.Count == 0 || time.GetElapsedTime(beganAt) >= Length)
            {
                beganAt = time.GetTimestamp();
                causes.Clear();
            }

            return causes.Count < CausesMax && causes.Add(cause);
        }
    }
}
