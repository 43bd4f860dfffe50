using System.Diagnostics;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Standby;

/// <summary>
/// Compares the store with the source after each copy, at an interval, and on request. Each time the source reads all its data.
/// </summary>
internal sealed class SourceComparer(SourceLink link, Mirrors mirrors, SourceCluster source)
{
    // A compaction between the two hashes makes them incomparable.
    private const int AttemptsMax = 3;

    private readonly FollowContext context = link.Context;

    public async Task RunAsync(CancellationToken stop)
    {
        // The schedule continues from the log's time, so that frequent sessions neither repeat nor postpone a comparison.
        var compared = DateTimeOffset.FromUnixTimeMilliseconds(context.State.LastComparison?.TimeMillis ?? 0);
        var (age, began) = (DateTimeOffset.UtcNow - (context.Status.ComparisonSkippedAt ?? compared), Stopwatch.GetTimestamp());
        for (var (since, wait) = (began, context.Settings.CompareInterval - age.Duration()); ;)
        {
            await Task.Delay(FollowContext.PollInterval, stop);
            var state = context.State;
            var (request, isRequested) = (state.ComparisonRequest, state.IsComparisonRequested);
            var isDelayed = request == source.AttemptedRequest && Stopwatch.GetElapsedTime(began) < source.Hashes.Delay;
            if (state.Phase != FollowPhase.Following || isDelayed || !(isRequested || Stopwatch.GetElapsedTime(since) >= wait))
                continue;
            source.AttemptedRequest = request;
            source.Hashes.Grow();
            await link.CatchUpAsync(stop);
            if (state.LastComparison is not null || context.Status.ComparisonSkippedAt is not null)
                await mirrors.Accounts.RefreshAsync(stop);
            await mirrors.Leases.RefreshAsync(stop);

            // The plan of a takeover requests a comparison, and shows this too.
            if (isRequested)
                context.Status.MembersAnswer = await SourceCluster.AnsweringAsync(source.Advertised, state.SourceCluster, stop) is not [];
            if (await CompareAsync(isRequested, stop) is { } comparison)
                await RecordAsync(context, comparison with { Request = request }, stop);
            (since, wait) = (Stopwatch.GetTimestamp(), context.Settings.CompareInterval);
            source.Hashes.Reset();
        }
    }

    public static async Task RecordAsync(FollowContext context, SourceComparison comparison, CancellationToken stop)
    {
        var before = context.State.LastComparison?.Outcome;
        await context.WriteAsync(new ComparedCommand(comparison), stop);
        if (comparison.Outcome == before && !comparison.IsFinal)
            return;
        var line = Server.Doctor.FollowText.Of(context.Node.Host.Following.Report(isForRoot: true)!.LastComparison!);
        if (comparison.Outcome == ComparisonOutcome.Equal)
            context.Inform(line);
        else
            context.Warn(line);
    }

    /// <summary>The outcome for hashes that differ.</summary>
    /// <exception cref="LutraException">Compacted: either store has compacted the revision before all keys were compared.</exception>
    public static async Task<SourceComparison> ExplainAsync(
        FollowContext context, SourceMember member, long revision, uint hash, CancellationToken stop) =>
        await KeyDifference.FindAsync(context.Node, member, revision, stop) is { } key
            ? new SourceComparison(ComparisonOutcome.KeysDiffer, revision, hash, key)
            : new SourceComparison(ComparisonOutcome.HistoryDiffers, revision, hash, default);

    /// <summary>Null if a takeover has begun.</summary>
    private async Task<V3.HashKVResponse?> HashAsync(SourceMember member, CancellationToken stop)
    {
        var turn = member == link.Member ? mirrors.HashTurn : null;
        await (turn?.WaitAsync(stop) ?? Task.CompletedTask);
        try
        {
            return context.State.Phase == FollowPhase.Following ? await member.HashAsync(revision: 0, stop) : null;
        }
        finally
        {
            turn?.Release();
        }
    }

    /// <summary>Null if a takeover has begun, or if an unrequested hash would stall the source.</summary>
    private async Task<SourceComparison?> CompareAsync(bool isRequested, CancellationToken stop)
    {
        for (var attempt = 1; ; attempt++)
        {
            await link.RevisionAsync(stop);
            var member = await source.ChooseForHashAsync(link.Member, context.State.SourceCluster, stop);
            context.Status.ComparisonSkippedAt = isRequested || member.AffordsHash ? null : DateTimeOffset.UtcNow;
            var began = Stopwatch.GetTimestamp();
            if (context.Status.ComparisonSkippedAt is not null || await HashAsync(member, stop) is not { } theirs)
                return null;
            var stall = Math.Max(Stopwatch.GetElapsedTime(began).Ticks, TimeSpan.TicksPerSecond / 10);
            var (revision, floor) = (theirs.Header?.Revision ?? 0, Math.Max(0, theirs.CompactRevision));
            await context.ReachAsync(revision, stop);
            if (floor > context.Keyspace.CompactRevision.Value)
                await context.WriteAsync(new SourceCompactedCommand(link.Session, floor), stop);
            try
            {
                var ours = await context.Node.As(Caller.Inside).HashOfRevisionsAsync(new Revision(revision), stop);
                if ((ours.CompactRevision.Value, ours.Hash) == (floor, theirs.Hash))
                    return new SourceComparison(ComparisonOutcome.Equal, revision, theirs.Hash, default);
                if (ours.CompactRevision.Value == floor)
                    return await ExplainAsync(context, member, revision, theirs.Hash, stop);

                // A source that was restored may be compacted less than this cluster for good.
                if (attempt >= AttemptsMax && (await HashAsync(member, stop))?.CompactRevision == theirs.CompactRevision)
                    return await ExplainAsync(context, member, revision, theirs.Hash, stop);
            }
            catch (LutraException refused) when (refused.Error == LutraError.Compacted)
            {
                // The next attempt has a later revision.
            }

            await Task.Delay(TimeSpan.FromTicks(Math.Min(attempt * stall, context.Settings.CompareInterval.Ticks)), stop);
        }
    }
}
