using System.Diagnostics;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Following;
using Lutra.Keyspace.Model;
using Lutra.Node.Api.Handlers;
using Lutra.Node.Model;
using Lutra.Server.Text;

namespace Lutra.Standby;

/// <summary>
/// Brings the store to the revision of a new snapshot of the source. Only what the store lacks goes through the log. If the snapshot has
/// another history, the store is saved and emptied first.
/// </summary>
internal sealed class SourceCopy(SourceLink link, Mirrors mirrors, SourceCluster source)
{
    private const long LogIntervalMillis = 10_000;
    private const int FailureBytesMax = FollowRules.TextBytesMax / 2;

    // Attempts to save the store take at most this fraction of the time, because each may read all of it.
    private const int SaveShare = 20;

    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(1);

    private readonly FollowContext context = link.Context;
    private string step = "";
    private long loggedAtMillis = Environment.TickCount64;

    /// <param name="reason">Why the store is copied again; empty for the first copy.</param>
    /// <returns>
    /// The changes since the snapshot. Null if the source has diverged, and the store could not be saved; another attempt is then due.
    /// </returns>
    public async Task<WatchSpool?> RunAsync(string reason, CancellationToken stop)
    {
        context.Status.ShowCopy("waiting after a failed attempt");
        await Task.Delay(source.Downloads.Delay, stop);
        context.Status.ShowCopy(step: null);
        var position = await link.Member.PositionWithAlarmsAsync(stop);
        if (context.State is { SourceCluster: not 0 and var known } && known != position.Cluster && await source.HasAsync(known, stop))
        {
            throw new LutraException(
                LutraError.Unavailable, $"The source's endpoints belong to different clusters, {known:x} and {position.Cluster:x}.");
        }

        if (context.State.Phase != FollowPhase.Diverged)
        {
            // The cluster id is replaced only once the snapshot is known to continue the store.
            await context.WriteAsync(new BeginCopyCommand(link.Session, context.State.SourceCluster, reason), stop);
            if (reason.Length > 0)
                context.Warn($"{reason} Copying it again.");
        }

        if ((await context.Node.StatusAsync(stop)).OutOfSpace)
            throw new LutraException(LutraError.NoSpace, "The full sync waits for space. Free the leader's disk, or raise its quota.");
        source.Downloads.Grow();
        if (await TryCopyAsync(position, stop) is { } changes)
            return changes;
        source.Downloads.Reset();
        context.Status.ClearSessionFailure();
        await WaitUntilSavedAsync(stop);
        return null;
    }

    private async Task<WatchSpool?> TryCopyAsync(SourcePosition position, CancellationToken stop)
    {
        var (spool, isLoaded) = (new WatchSpool(link, position.Revision), false);
        try
        {
            Show("downloading", 0);
            isLoaded = await LoadAsync(position, stop);
            return isLoaded ? spool : null;
        }
        finally
        {
            context.Status.ShowCopy(step: null);
            if (!isLoaded)
                await spool.DisposeAsync();
        }
    }

    private async Task<bool> LoadAsync(SourcePosition position, CancellationToken stop)
    {
        using var file = new WorkFile(context, "snapshot");
        var snapshot = await file.DownloadAsync(
            link.Member, done => Show("downloading", done), done => Show("verifying", done), done => Show(step, done), stop);

        // Behind a load balancer it may come from a member that lags, which must not pass for a restore.
        if (snapshot.Revision < position.Revision)
        {
            throw new LutraException(
                LutraError.Unavailable, $"The source is at revision {position.Revision}, but sent a snapshot of {snapshot.Revision}.");
        }

        step = "comparing";
        var divergence = await Blocking.RunAsync(() => FindDivergence(snapshot, position.Cluster));
        if (divergence is not null && !await TryDiscardAsync(divergence, stop))
            return false;
        var reason = context.State.Phase == FollowPhase.Diverged ? "The source continues this cluster's history." : context.State.Reason;
        var state = await context.WriteAsync(new BeginCopyCommand(link.Session, position.Cluster, reason), stop);
        var complete = state.CompleteAt(context.Revision);

        // Permissions come before the keys that they protect.
        await mirrors.Accounts.ReplaceAsync(snapshot.Auth, stop);
        step = "loading";
        foreach (var leases in snapshot.Leases().Select(lease => (lease.Lease, lease.TtlSeconds)).Chunk(FollowRules.ItemsMax))
            await context.WriteAsync(new LeasesCommand(link.Session, [.. leases]), stop);
        await Blocking.RunAsync(() => WriteChanges(snapshot, complete, stop));
        await context.WriteAsync(snapshot.End(link.Session), stop);
        var keys = Figures.Count(context.Keyspace.Counts.Keys, "key");
        context.Inform($"Copied {context.Settings.Source} at revision {snapshot.Revision}, with {keys}.");
        return true;
    }

    private string? FindDivergence(SourceSnapshot snapshot, ulong cluster)
    {
        using var view = context.Keyspace.PinDetached();
        var (state, complete) = (context.State, context.State.CompleteAt(view.Revision.Value));
        if (complete == 1 && state.Staged is null)
            return null;
        return cluster != state.SourceCluster && snapshot.Floor > complete
            ? $"The source has another cluster id, and has compacted revision {complete}, so it may lack keys that this cluster has."
            : snapshot.FindDivergence(view, complete);
    }

    /// <summary>Saves the store and empties it. False if it cannot be saved: the phase is then diverged.</summary>
    private async Task<bool> TryDiscardAsync(string divergence, CancellationToken stop)
    {
        var (name, revision) = (context.Settings.Source, context.Revision);
        if (context.State.HasCopy)
        {
            var (file, failure) = await TrySaveAsync(stop);
            if (file is null)
            {
                var reason = $"{divergence} This cluster cannot save its data before it copies the source again: {failure}";
                if (reason != context.State.Reason)
                    context.Warn($"Stopped following {name}, which was restored or replaced. {reason}");
                await context.WriteAsync(new DivergedCommand(link.Session, reason), stop);
                return false;
            }

            context.Warn($"{name} was restored or replaced. {divergence} Saved revision {revision} in {file}. Discarding it here.");
        }

        await context.WriteAsync(new DiscardCommand(link.Session, revision, $"The source was restored or replaced. {divergence}"), stop);
        return true;
    }

    private async Task<(string? File, string? Failure)> TrySaveAsync(CancellationToken stop)
    {
        try
        {
            return (await Blocking.RunAsync(Save), null);
        }
        catch (IOException failure)
        {
            return (null, TextLimit.Shorten(failure.Message, FailureBytesMax));
        }
        finally
        {
            context.Status.ShowCopy(step: null);
        }

        string Save()
        {
            using var view = context.Keyspace.PinDetached();
            var copies = SavedCopies.Of(context.Node.Options) ?? throw new IOException("The leader has no data directory.");
            return copies.Save(view, done =>
            {
                stop.ThrowIfCancellationRequested();
                Show("saving the old data", done);
            });
        }
    }

    /// <summary>Also returns after the interval of comparisons, because the source may have been put right.</summary>
    private async Task WaitUntilSavedAsync(CancellationToken stop)
    {
        var (began, pause) = (Stopwatch.GetTimestamp(), SaveInterval);
        while (context.Settings.CompareInterval - Stopwatch.GetElapsedTime(began) is var left && left > TimeSpan.Zero)
        {
            await Task.Delay(pause < left ? pause : left, stop);
            var attempt = Stopwatch.GetTimestamp();
            if ((await TrySaveAsync(stop)).File is not null)
                return;
            pause = SaveInterval + (Stopwatch.GetElapsedTime(attempt) * SaveShare);
        }
    }

    private void WriteChanges(SourceSnapshot snapshot, long complete, CancellationToken stop)
    {
        var writer = new ChangeWriter(context);
        foreach (var command in snapshot.CommandsFor(context.Keyspace, link.Session, complete))
            writer.WriteAsync(command, stop).AsTask().GetAwaiter().GetResult();
        writer.DrainAsync().GetAwaiter().GetResult();
    }

    private void Show(string current, double done)
    {
        context.Status.ShowCopy(current, done);
        if (Environment.TickCount64 - loggedAtMillis < LogIntervalMillis)
            return;
        loggedAtMillis = Environment.TickCount64;
        context.Inform($"Copying the source: {current}, {(int)(done * 100)} %.");
    }
}
