using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Following;
using AlarmAction = Lutra.Protocol.Etcd.AlarmRequest.Types.AlarmAction;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Cli.Following;

/// <summary>What remains to be done with the source after a takeover. Another cluster at its addresses is left alone.</summary>
internal static class FormerSource
{
    /// <summary>Finds out whether the source still runs, and freezes it if it is not frozen. Any node may do that.</summary>
    public static async Task GuardAsync(FollowContext context, SourceCluster source, FollowState state, CancellationToken stop)
    {
        var running = (await Task.WhenAll(source.Members.Select(GuardAsync))).OfType<RunningMember>().ToArray();
        context.Status.ShowFormerSource(running.Length > 0, running.Max(seen => seen.Revision), running.All(seen => seen.IsFrozen));

        async Task<RunningMember?> GuardAsync(SourceMember member)
        {
            RunningMember? seen = null;
            try
            {
                var status = await member.StatusAsync(stop);
                if (status.Header?.ClusterId != state.SourceCluster)
                    return null;

                // Without a majority it answers no more than this, and nothing is written or disarmed.
                seen = new RunningMember(status.Header.Revision, SourceFence.ListsAlarm(status));
                if (seen.IsFrozen && await member.IsFrozenAsync(stop))
                    return seen;
                seen = seen with { IsFrozen = false };

                // Only an alarm that is new has an effect.
                if (SourceFence.ListsAlarm(status))
                    await member.CorruptAlarmAsync(AlarmAction.Deactivate, state.Fence, stop);
                await member.CorruptAlarmAsync(AlarmAction.Activate, state.Fence, stop);
                if (!await member.IsFrozenAsync(stop))
                    return seen;
                seen = new RunningMember((await member.StatusAsync(stop)).Header?.Revision, IsFrozen: true);
                context.Warn($"The former source was not frozen. It is now, at revision {seen.Revision}.");
            }
            catch (LutraException refused)
                when (refused.Error is LutraError.LoginFailed or LutraError.UserRequired or LutraError.InvalidToken or LutraError.Denied)
            {
                return new RunningMember(seen?.Revision, IsFrozen: false);
            }
            catch (LutraException)
            {
                // It is down, or has no majority.
            }

            return seen;
        }
    }

    /// <summary>Compares both stores at the final revision, once the source answers.</summary>
    public static async Task CompareAsync(FollowContext context, SourceCluster source, FollowState state, CancellationToken stop)
    {
        if (state is { IsForced: true } or { LastComparison.IsFinal: true })
            return;
        var result = new SourceComparison(ComparisonOutcome.Missed, state.FinalRevision, Hash: 0, default);
        try
        {
            // This comes first, because clients may compact now.
            var ours = await context.Node.As(Caller.Inside).HashOfRevisionsAsync(new Revision(state.FinalRevision), stop);
            var (member, theirs) = await HashAsync(source, state, stop);
            if (ours.CompactRevision.Value == Math.Max(0, theirs.CompactRevision))
            {
                result = ours.Hash == theirs.Hash
                    ? result with { Outcome = ComparisonOutcome.Equal, Hash = theirs.Hash }
                    : await SourceComparer.ExplainAsync(context, member, state.FinalRevision, theirs.Hash, stop);
            }
        }
        catch (LutraException refused) when (refused.Error == LutraError.Compacted)
        {
            // The outcome says so.
        }

        await SourceComparer.RecordAsync(context, result with { IsFinal = true, Request = state.ComparisonRequest }, stop);
    }

    private static async Task<(SourceMember, Pb.HashKVResponse)> HashAsync(SourceCluster source, FollowState state, CancellationToken stop)
    {
        for (; ; await Task.Delay(TimeSpan.FromSeconds(1), stop))
        {
            try
            {
                // For a revision at which it was compacted, etcd returns the hash from before that compaction, unless it is asked for 0.
                var (member, position) = await source.ProbeAsync().WaitAsync(stop);
                if (position.Cluster == state.SourceCluster)
                    return (member, await member.HashAsync(position.Revision == state.FinalRevision ? 0 : state.FinalRevision, stop));
            }
            catch (LutraException silent) when (silent.Error != LutraError.Compacted)
            {
                // The source may have been stopped for good, which is no failure.
            }
        }
    }

    /// <param name="Revision">Null if the member refuses the login.</param>
    private sealed record RunningMember(long? Revision, bool IsFrozen);
}
