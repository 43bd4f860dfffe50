namespace Lutra.Node.Platform;

/// <summary>For states that change a few times in the life of a node, and so have no event to wait for.</summary>
internal static class Polling
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan BriefInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>Waits until it is time to check again.</summary>
    public static Task DelayAsync(CancellationToken cancellationToken) => Task.Delay(Interval, cancellationToken);

    /// <summary>The same for a request that is expected to wait only for a commit.</summary>
    public static Task DelayBrieflyAsync(CancellationToken cancellationToken) => Task.Delay(BriefInterval, cancellationToken);
}
