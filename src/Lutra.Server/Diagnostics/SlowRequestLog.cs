using Lutra.Node.Hosting.Clients;
using Lutra.Server.Diagnosis;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Diagnostics;

/// <summary>Logs requests that take longer than a second, at most one in ten seconds. Thread-safe.</summary>
internal sealed class SlowRequestLog(ILogger logger, TimeProvider time)
{
    private static readonly TimeSpan Threshold = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private long? loggedAt;
    private long suppressed;

    public long Begin() => time.GetTimestamp();

    public void End(long began, ClientAccount client, ClientLoad load)
    {
        var took = time.GetElapsedTime(began);
        if (took < Threshold)
            return;
        lock (gate)
        {
            if (loggedAt is { } last && time.GetElapsedTime(last) < Interval)
            {
                suppressed++;
                return;
            }

            logger.SlowRequest(ClientCheck.Describe(client.Address, load.Kind), Figures.Millis(took.TotalMilliseconds), suppressed);
            (loggedAt, suppressed) = (time.GetTimestamp(), 0);
        }
    }
}
