using System.Collections.Concurrent;

namespace Lutra.Tls;

/// <summary>Checks the certificates of the open connections of this process, one at a time because it reads files. Thread-safe.</summary>
internal static class TrustMonitor
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly ConcurrentDictionary<AcceptedCertificate, Action<string>> open = new();
    private static int isStarted;

    /// <param name="close">
    /// Called once with the reason if the certificate loses its trust, possibly after the connection has ended. It must not throw.
    /// </param>
    public static void Add(AcceptedCertificate? certificate, Action<string> close)
    {
        if (certificate is not null && open.TryAdd(certificate, close) && Interlocked.Exchange(ref isStarted, 1) == 0)
            ThreadPool.UnsafeQueueUserWorkItem(state => _ = RunAsync(), null); // It must not keep the first caller's context.
    }

    public static void Remove(AcceptedCertificate? certificate)
    {
        if (certificate is not null)
            open.TryRemove(certificate, out _);
    }

    private static async Task RunAsync()
    {
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync().ConfigureAwait(false))
        {
            foreach (var (certificate, _) in open)
            {
                if (FaultOf(certificate) is { } fault && open.TryRemove(certificate, out var close))
                    close(fault.TrimEnd('.'));
            }
        }
    }

    private static string? FaultOf(AcceptedCertificate certificate)
    {
        try
        {
            return certificate.Check();
        }
        catch (Exception failure)
        {
            // The other connections must still be checked. For this one, the next handshake decides.
            return $"its certificate cannot be checked: {failure.Message}";
        }
    }
}
