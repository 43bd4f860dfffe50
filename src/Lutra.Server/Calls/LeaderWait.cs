namespace Lutra.Server.Calls;

/// <summary>
/// Delays calls that require a leader while an election is under way. Clients that lose a stream with the leader reconnect at once and give
/// up if they are refused.
/// An etcd member accepts them, because it notices a lost leader only after an election timeout; here that is mostly noticed at once.
/// </summary>
internal static class LeaderWait
{
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Waits up to an election timeout for a starting node to open its data and, if required, to find its first leader.
    /// </summary>
    /// <returns>False if the node is still starting.</returns>
    public static async ValueTask<bool> WaitForStartAsync(LutraNode node, bool requiresLeader, CancellationToken ended)
    {
        for (var waited = TimeSpan.Zero; IsStarting(); waited += BetweenLooks)
        {
            if (waited.TotalMilliseconds >= node.Options.ElectionTimeoutMillis)
                return false;
            await Task.Delay(BetweenLooks, ended);
        }

        return true;

        bool IsStarting() => node.Standing is not { } standing || (requiresLeader && !standing.HasHadLeader);
    }

    /// <summary>Waits until the node knows a leader, and throws once it has had none for an election timeout.</summary>
    public static ValueTask WaitAsync(LutraNode node, Func<Exception> refusal, CancellationToken ended) =>
        WaitAsync(() => node.TimeWithoutLeader, TimeSpan.FromMilliseconds(node.Options.ElectionTimeoutMillis), refusal, ended);

    /// <param name="without">How long there has been no leader; zero while there is one.</param>
    /// <param name="refusal">Thrown once there has been no leader for <paramref name="timeout"/>.</param>
    public static async ValueTask WaitAsync(Func<TimeSpan> without, TimeSpan timeout, Func<Exception> refusal, CancellationToken ended)
    {
        while (without() is var elapsed && elapsed > TimeSpan.Zero)
        {
            if (elapsed >= timeout)
                throw refusal();
            await Task.Delay(BetweenLooks, ended);
        }
    }
}
