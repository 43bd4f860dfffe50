using Lutra.Abstractions.Text;
using Lutra.Client.Connections;
using Lutra.Keyspace.Model;
using Lutra.Server.Etcd;
using Lutra.Standby.Takeover;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Standby;

/// <summary>What remains to be done with the source after a takeover.</summary>
internal static class FormerSource
{
    /// <summary>Runs the <see cref="SourceGuard"/> on all addresses of the source, and shows what answers there.</summary>
    public static async Task GuardAsync(FollowContext context, SourceCluster source, FollowState state, CancellationToken stop)
    {
        if (context.Node.Standing is not { } standing)
            return;
        var seen = await Task.WhenAll(source.Members.Select(member => GuardAsync(context, member, state, stop)));
        if (seen.All(one => one.Guard.Status?.Cluster != state.SourceCluster))
        {
            var own = source.Advertised.Except(source.Members).Select(member => GuardAsync(context, member, state, stop));
            seen = [.. seen, .. (await Task.WhenAll(own)).Where(one => one.Guard.Status?.Cluster == state.SourceCluster)];
        }

        var members = seen.Where(one => one.Refusal is not null || one.Guard.Status?.Cluster == state.SourceCluster).ToArray();
        context.Status.ShowFormerSource(new FormerSourceView(
            Answers: members.Length > 0,
            members.Max(one => one.Guard.Status?.Revision),
            IsFrozen: members.All(one => one is { Refusal: null, Guard.IsFrozen: true }),
            members.Select(one => one.Refusal).FirstOrDefault(refusal => refusal is not null),
            IsReplaced: seen.Any(one => one.Guard.Status?.Cluster is { } other
                && other != state.SourceCluster && other != EtcdIds.ClusterOf(standing.Cluster)),
            HasForeignAlarm: members.Any(one => one.Guard.Status?.Alarms.All(state.Owns) == false)));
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

    private static async Task<(SourceMember, V3.HashKVResponse)> HashAsync(SourceCluster source, FollowState state, CancellationToken stop)
    {
        for (; ; await Task.Delay(TimeSpan.FromSeconds(1), stop))
        {
            try
            {
                // For a revision at which it was compacted, etcd returns the hash from before that compaction, unless it is asked for 0.
                var (member, position) = await source.ProbeAsync().WaitAsync(stop);
                if (position.Cluster != state.SourceCluster)
                    continue;
                await source.Hashes.BeginAsync(stop);
                return (member, await member.HashAsync(position.Revision == state.FinalRevision ? 0 : state.FinalRevision, stop));
            }
            catch (LutraException silent) when (silent.Error != LutraError.Compacted)
            {
                // The source may have been stopped for good, which is no failure.
            }
        }
    }

    private static async Task<(SourceGuard Guard, string? Refusal)> GuardAsync(
        FollowContext context, SourceMember member, FollowState state, CancellationToken stop)
    {
        var guard = new SourceGuard(state);
        try
        {
            await SourceSteps.PerformAsync(context, member, guard.KeepFrozen(), stop);
            return (guard, null);
        }
        catch (LutraException failure)
        {
            // Any other failure means that the member is down, or has no majority.
            var isRefusal = failure.Error is LutraError.LoginFailed or LutraError.UserRequired or LutraError.InvalidToken
                or LutraError.Denied;
            return (guard, isRefusal || HttpConnections.IsTlsRefusal(failure) ? PrintableText.Of(failure.Message) : null);
        }
    }
}

/// <summary>What answers at the source's addresses after a takeover.</summary>
/// <param name="Revision">Null if no member tells it.</param>
/// <param name="Refusal">Why a server there cannot be checked: the login or the TLS handshake fails.</param>
/// <param name="IsReplaced">A cluster answers that is neither the source nor this one.</param>
/// <param name="HasForeignAlarm">Another follower may have taken over too.</param>
internal sealed record FormerSourceView(
    bool Answers, long? Revision, bool IsFrozen, string? Refusal, bool IsReplaced, bool HasForeignAlarm);
