using System.Diagnostics;
using System.Security.Cryptography;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Node.Model;

namespace Lutra.Standby;

/// <summary>
/// The leader's work with one member of the source, until anything fails. It begins from the replicated state alone, so any leader can
/// start the next session at any point.
/// </summary>
internal sealed class FollowSession(FollowContext context, SourceCluster source)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    // Asking etcd for its auth revision adds an entry to its log.
    private static readonly TimeSpan SettingsInterval = TimeSpan.FromSeconds(3);

    // What etcd sends to a watch in one pass.
    private const int WatchBatchRevisions = 1000;

    // A poll takes at most this fraction of the time, however many leases there are.
    private const int PollShare = 20;

    /// <summary>The store has caught up with the source in this session.</summary>
    public bool HasWorked { get; private set; }

    /// <summary>The source has answered, so that a repetition may cost it something.</summary>
    public bool HasConnected { get; private set; }

    public async Task RunAsync(CancellationToken stop)
    {
        await context.Node.Host.UpToDateAsync(stop);
        if (context.Keyspace.Following is { IsReadOnly: false } final)
        {
            await FormerSource.CompareAsync(context, source, final, stop);
            return;
        }

        if (context.Keyspace.Following is null && context.Revision > 1)
        {
            throw new LutraException(
                LutraError.ChangeRefused, "This cluster has data of its own. Only an empty cluster can follow a source.");
        }
        await context.Node.Host.Writes.WaitForFeatureLevelAsync(KeyspaceLimits.FollowingFeatureLevel, stop);
        var member = await source.SurveyAsync(stop);
        HasConnected = true;
        var attach = new AttachCommand(context.Settings.Source, (uint)RandomNumberGenerator.GetInt32(1, int.MaxValue));
        var link = new SourceLink(context, member, (await context.WriteAsync(attach, stop)).Session);
        using var mirrors = new Mirrors(link, source);
        var fence = new SourceFence(link, mirrors);
        if (!context.State.HasCopy)
            context.Status.AssumeCurrentAt(DateTimeOffset.UtcNow);
        source.Notes.Save(context);
        if (source.Refused is { } refused)
        {
            await fence.GiveUpAsync("The source has data that this cluster refuses.", stop);
            source.Refused = await refused.MayBeGoneAsync(member, stop) ? null : throw refused;
        }

        for (var reason = await ReasonToCopyAsync(link, stop); ;)
        {
            if (reason is not null)
                await fence.GiveUpAsync(reason, stop);
            try
            {
                await using var changes = reason is null
                    ? new WatchSpool(link, context.Revision)
                    : await new SourceCopy(link, mirrors, source).RunAsync(reason, stop);
                if (changes is not null)
                    await StreamAsync(link, new ChangeFeed(link, changes), mirrors, fence, stop);
                return;
            }
            catch (CopyNeededException gap)
            {
                reason = gap.Message;
            }

            // Changes that are still on their way to the log must not arrive during the copy.
            await context.WriteAsync(new LeasesCommand(link.Session, []), stop);
        }
    }

    private static async Task RepeatAsync(Func<CancellationToken, Task> poll, TimeSpan interval, CancellationToken stop)
    {
        while (true)
        {
            var began = Stopwatch.GetTimestamp();
            await poll(stop);
            var share = Stopwatch.GetElapsedTime(began) * PollShare;
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(share.Ticks, interval.Ticks, TimeSpan.TicksPerMinute)), stop);
        }
    }

    /// <summary>Null if a watch can continue the store; empty for the first copy.</summary>
    private async Task<string?> ReasonToCopyAsync(SourceLink link, CancellationToken stop)
    {
        var position = await link.Member.PositionAsync(stop);
        var backlog = position.Revision - context.Revision;

        // Members differ in size, so the growth counts only as far as these revisions can explain it.
        var growth = source.Notes.SizeBytes is > 0 and var before ? link.Member.Status.DbSizeInUse - before : 0;
        var bytes = (long)Math.Min(growth, (double)backlog * context.Node.Options.RequestSizeBytesMax);
        if ((ReasonToCopy(position) ?? link.ReasonToSkip(backlog, bytes)) is { } reason)
            return reason;
        if (backlog <= WatchBatchRevisions || context.State.Phase != FollowPhase.Following)
            return null;
        await source.Downloads.BeginAsync(stop);
        return link.ReasonToSkip((await link.Member.PositionAsync(stop)).Revision - context.Revision);
    }

    private string? ReasonToCopy(SourcePosition position) => context.State switch
    {
        { IsStreaming: false } state => state.Reason,
        var state when state.SourceCluster != position.Cluster =>
            $"The source was restored or replaced: its cluster id is {position.Cluster:x}, and was {state.SourceCluster:x}.",
        _ when position.Revision < context.Revision => "The source was restored or replaced: its revision has decreased.",

        // A source that was restored to the store's revision may continue with other changes than the staged ones.
        { Staged: not null } => "A large revision of the source was interrupted.",
        _ => null,
    };

    /// <summary>Returns after a takeover, or to continue with a member that does not lead.</summary>
    private async Task StreamAsync(SourceLink link, ChangeFeed feed, Mirrors mirrors, SourceFence fence, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var obstacles = new Obstacles(link);
        Task[] parts =
        [
            feed.WatchAsync(ended.Token),
            feed.DetectStallAsync(ended.Token),
            fence.RunAsync(ended.Token),
            UntilMemberLeadsAsync(ended.Token),
            RepeatAsync(mirrors.Leases.SyncAsync, PollInterval, ended.Token),
            RepeatAsync(mirrors.Compaction.SyncAsync, PollInterval, ended.Token),
            RepeatAsync(CheckAsync, SettingsInterval, ended.Token),
            new SourceComparer(link, mirrors, source).RunAsync(ended.Token),
        ];
        var first = await Task.WhenAny(parts);
        await ended.CancelAsync();
        await Task.WhenAll(parts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (context.State.IsReadOnly)
            await first;

        async Task UntilMemberLeadsAsync(CancellationToken token)
        {
            while (!(HasWorked && context.State.Phase == FollowPhase.Following && source.HasBetterThan(link.Member)))
                await Task.Delay(PollInterval, token);
        }

        async Task CheckAsync(CancellationToken token)
        {
            await link.CatchUpAsync(token);
            await mirrors.Accounts.SyncAsync(token);
            context.Status.ShowObstacles(await obstacles.FindAsync(token));

            // In a takeover, the step that has failed may be still to come.
            if (context.State.Phase == FollowPhase.Following)
                context.Status.ClearSessionFailure();
            source.Downloads.Reset();
            HasWorked = true;
        }
    }
}
