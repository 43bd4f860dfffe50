using System.Diagnostics;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Following;

namespace Lutra.Cli.Following;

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
        var age = DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(context.State.LastComparison?.TimeMillis ?? 0);
        for (var (since, wait) = (Stopwatch.GetTimestamp(), context.Settings.CompareInterval - age.Duration()); ;)
        {
            await Task.Delay(FollowContext.PollInterval, stop);
            var state = context.State;
            var isDue = Stopwatch.GetElapsedTime(since) >= wait;
            if (state.Phase != FollowPhase.Following || !(isDue || state.ComparisonRequest > (state.LastComparison?.Request ?? 0)))
                continue;
            if (state.LastComparison is not null)
                await mirrors.Accounts.RefreshAsync(stop);
            await mirrors.Leases.RefreshAsync(stop);
            await RecordAsync(context, await CompareAsync(stop) with { Request = state.ComparisonRequest }, stop);
            (since, wait) = (Stopwatch.GetTimestamp(), context.Settings.CompareInterval);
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

    /// <summary>The outcome for hashes that differ. If either store compacts the revision meanwhile, the key stays unknown.</summary>
    public static async Task<SourceComparison> ExplainAsync(
        FollowContext context, SourceMember member, long revision, uint hash, CancellationToken stop)
    {
        try
        {
            return await KeyDifference.FindAsync(context.Node, member, revision, stop) is { } key
                ? new SourceComparison(ComparisonOutcome.KeysDiffer, revision, hash, key)
                : new SourceComparison(ComparisonOutcome.HistoryDiffers, revision, hash, default);
        }
        catch (LutraException refused) when (refused.Error == LutraError.Compacted)
        {
            return new SourceComparison(ComparisonOutcome.KeysDiffer, revision, hash, default);
        }
    }

    private async Task<SourceComparison> CompareAsync(CancellationToken stop)
    {
        for (var attempt = 1; ; attempt++)
        {
            await link.RevisionAsync(stop);
            var member = await source.ChooseForHashAsync(link.Member, context.State.SourceCluster, stop);
            var theirs = await member.HashAsync(revision: 0, stop);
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
                if (attempt >= AttemptsMax && await member.HashAsync(revision: 0, stop) is var again
                    && again.CompactRevision == theirs.CompactRevision)
                {
                    return await ExplainAsync(context, member, revision, theirs.Hash, stop);
                }
            }
            catch (LutraException refused) when (refused.Error == LutraError.Compacted)
            {
                // The next attempt has a later revision.
            }

            await Task.Delay(
                TimeSpan.FromTicks(Math.Min(attempt * TimeSpan.TicksPerSecond / 10, context.Settings.CompareInterval.Ticks)), stop);
        }
    }
}
