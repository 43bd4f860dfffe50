using Lutra.Node.Model;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Api.Handlers;

/// <summary>
/// Whether this node has caught up with its cluster since it started. Until then its tables may show an older state than before the
/// restart, with outdated users and permissions, so clients wait.
/// </summary>
internal sealed class CatchUp(NodeLoop loop, ReadHandler reads, NodeClock clock, LutraNodeOptions options)
{
    /// <summary>etcd waits 5 seconds with an election timeout of 1.</summary>
    public const int TimeoutElections = 5;

    private readonly long deadlineMillis = clock.NowMillis + (TimeoutElections * options.ElectionTimeoutMillis);

    public bool IsDone => reads.WasUpToDate;

    /// <inheritdoc cref="Replica.Context.ReplicaStorage.IsReplaying"/>
    public bool IsReplaying => loop.Replica is { Storage.IsReplaying: true };

    /// <summary>
    /// Returns once the node has caught up. If no leader is known for five election timeouts after the start it returns too, and the node
    /// serves its own state, unless its log contains changes of users that are not applied or it is the only member. In those cases, and if
    /// a leader does not answer, it throws <see cref="LutraException"/>: unavailable.
    /// </summary>
    public async ValueTask WaitAsync(CancellationToken cancellationToken)
    {
        await ReplayAsync(cancellationToken).ConfigureAwait(false);
        while (!IsDone && loop.Replica is { } replica)
        {
            var left = deadlineMillis - clock.NowMillis;
            var mustKnow = replica.Storage.IsAuthStateBehind || replica.Keyspace.Configuration.Members.Length == 1 || replica.Standing is { LeaderMember: not 0, Role: not NodeRole.Learner };
            if (left <= 0 && !mustKnow)
                return;
            try
            {
                var confirmed = reads.UpToDate().AsTask();
                await ((mustKnow ? confirmed.WaitAsync(cancellationToken) : confirmed.WaitAsync(TimeSpan.FromMilliseconds(left), cancellationToken)).ConfigureAwait(false));
            }
            catch (TimeoutException)
            {
                // The next iteration decides.
            }
            catch (LutraException unconfirmed) when (unconfirmed.Error == LutraError.Unavailable && !mustKnow)
            {
            }
        }
    }

    /// <summary>
    /// Like <see cref="WaitAsync"/> for requests that only report about the node: waits only if the log contains changes of users that are
    /// not applied.
    /// </summary>
    public async ValueTask WaitForUsersAsync(CancellationToken cancellationToken)
    {
        if (loop.Replica?.Storage is not { IsAuthStateBehind: true } storage)
            return;
        await ReplayAsync(cancellationToken).ConfigureAwait(false);
        if (storage.IsAuthStateBehind)
            await WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask ReplayAsync(CancellationToken cancellationToken)
    {
        var untilMillis = clock.NowMillis + options.RequestTimeoutMillis;
        while (IsReplaying)
        {
            if (clock.NowMillis >= untilMillis)
                throw new LutraException(LutraError.Unavailable, "This node is still replaying its log. Nothing was changed; try again.");
            await Polling.DelayAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}
