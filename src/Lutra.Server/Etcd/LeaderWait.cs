using Lutra.Protocol;
using Lutra.Server.Etcd.Grpc;

namespace Lutra.Server.Etcd;

/// <summary>
/// Delays calls that require a leader while an election is under way. Clients that lose a stream with the leader reconnect at once and give
/// up if they are refused.
/// An etcd member accepts them, because it notices a lost leader only after an election timeout; here that is mostly noticed at once.
/// </summary>
internal static class LeaderWait
{
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Waits up to an election timeout for a starting node to open its data and, if required, to find its first leader. The refusal is
    /// not "no leader", because etcd's Go client would end the watches that it is resuming instead of trying again.
    /// </summary>
    public static async ValueTask WaitForStartAsync(LutraNode node, bool requiresLeader, CancellationToken ended)
    {
        for (var waited = TimeSpan.Zero; IsStarting(); waited += BetweenLooks)
        {
            if (waited.TotalMilliseconds >= node.Options.ElectionTimeoutMillis)
                throw new GrpcException(GrpcStatusCode.Unavailable, "This node has had no leader since it started.");
            await Task.Delay(BetweenLooks, ended);
        }

        bool IsStarting() => node.Standing is not { } standing || (requiresLeader && !standing.HasHadLeader);
    }

    /// <param name="without">How long there has been no leader; zero while there is one.</param>
    /// <exception cref="GrpcException">There was no leader for <paramref name="timeout"/>.</exception>
    public static async ValueTask WaitAsync(Func<TimeSpan> without, TimeSpan timeout, Func<GrpcException> refusal, CancellationToken ended)
    {
        while (without() is var elapsed && elapsed > TimeSpan.Zero)
        {
            if (elapsed >= timeout)
                throw refusal();
            await Task.Delay(BetweenLooks, ended);
        }
    }
}
