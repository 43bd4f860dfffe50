using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Following;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Cli.Following;

/// <summary>What remains to be done with the source after a takeover. Another cluster at its addresses is left alone.</summary>
internal static class FormerSource
{
    /// <summary>Finds out whether the source still runs, and freezes it if it is not frozen. Any node may do that.</summary>
    public static async Task GuardAsync(FollowContext context, SourceCluster source, FollowState state, CancellationToken stop)
    {
        var running = (await Task.WhenAll(source.Members.Select(GuardAsync))).OfType<Pb.StatusResponse>().ToArray();
        context.Status.ShowFormerSource(running.Max(status => (long?)status.Header.Revision), running.All(SourceFence.IsFrozen));

        async Task<Pb.StatusResponse?> GuardAsync(SourceMember member)
        {
            Pb.StatusResponse? status = null;
            try
            {
                status = await member.StatusAsync(stop) is var any && any.Header?.ClusterId == state.SourceCluster ? any : null;
                if (status is null || SourceFence.IsFrozen(status))
                    return status;
                await member.CorruptAlarmAsync(Pb.AlarmRequest.Types.AlarmAction.Activate, state.Fence, stop);
                status = await member.StatusAsync(stop) is { Header: not null } frozen ? frozen : status;
                context.Warn($"The former source was not frozen. It is now, at revision {status.Header.Revision}.");
            }
            catch (LutraException)
            {
                // It is down, or has no majority.
            }

            return status;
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
}
