using Google.Protobuf;
using Lutra.Keyspace.Following;
using Lutra.Server.Logging;
using Pb = Lutra.Protocol.Etcd;

namespace Lutra.Cli.Following;

/// <summary>Brings the store to the revision of a new snapshot of the source. Only what the store lacks goes through the log.</summary>
internal sealed class SourceCopy(SourceLink link, Mirrors mirrors)
{
    private const long LogIntervalMillis = 10_000;

    private readonly FollowContext context = link.Context;
    private string step = "";
    private long loggedAtMillis = Environment.TickCount64;

    /// <param name="reason">Why the store is copied again; empty for the first copy.</param>
    /// <returns>False if the source has diverged. The store is then unchanged.</returns>
    public async Task<bool> RunAsync(string reason, CancellationToken stop)
    {
        var position = await link.Member.PositionAsync(stop);
        var complete = context.State.CompleteAt(context.Revision);
        if (position.Revision < complete)
        {
            return await DivergeAsync(
                $"The source is at revision {position.Revision}, but this cluster has applied revision {complete}.", stop);
        }
        if (context.State.Phase != FollowPhase.Diverged)
        {
            // The cluster id is replaced only once the snapshot is known to continue the store.
            await context.WriteAsync(new BeginCopyCommand(link.Session, context.State.SourceCluster, reason), stop);
            if (reason.Length > 0)
                context.Warn($"{reason} Copying it again.");
        }

        // The source may compact the revisions after the snapshot before a large copy is complete, so they are received meanwhile.
        using var spool = new WorkFile(context, "changes");
        using var copied = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var spooling = SpoolAsync(spool, position.Revision, copied.Token);
        try
        {
            if (!await LoadAsync(position.Cluster, complete, reason, stop))
                return false;
        }
        finally
        {
            await copied.CancelAsync();
            await spooling;
            context.Status.ShowCopy(step: null);
        }

        await ReplayAsync(spool.Rewind(), await spooling, stop);
        return true;
    }

    private async Task<bool> LoadAsync(ulong cluster, long complete, string reason, CancellationToken stop)
    {
        using var file = new WorkFile(context, "snapshot");
        var snapshot = await file.DownloadAsync(
            link.Member, done => Show("downloading", done), done => Show("verifying", done), done => Show(step, done), stop);
        step = "comparing";
        if (complete > 1 && await Blocking.RunAsync(() => FindDivergence(snapshot, complete)) is { } divergence)
            return await DivergeAsync(divergence, stop);
        await context.WriteAsync(new BeginCopyCommand(link.Session, cluster, reason), stop);

        // Permissions come before the keys that they protect.
        await mirrors.Accounts.ReplaceAsync(snapshot.Auth, stop);
        step = "loading";
        foreach (var leases in snapshot.Leases().Select(lease => (lease.Lease, lease.TtlSeconds)).Chunk(FollowRules.ItemsMax))
            await context.WriteAsync(new LeasesCommand(link.Session, [.. leases]), stop);
        await Blocking.RunAsync(() => WriteChanges(snapshot, complete, stop));
        await context.WriteAsync(new EndCopyCommand(link.Session, snapshot.Revision, snapshot.Floor), stop);
        var keys = Figures.Count(context.Keyspace.Counts.Keys, "key");
        context.Inform($"Copied {context.Settings.Source} at revision {snapshot.Revision}, with {keys}.");
        return true;
    }

    private string? FindDivergence(SourceSnapshot snapshot, long complete)
    {
        using var view = context.Keyspace.Pin();
        return snapshot.FindDivergence(view, complete);
    }

    private void WriteChanges(SourceSnapshot snapshot, long complete, CancellationToken stop)
    {
        var writer = new ChangeWriter(context);
        foreach (var command in snapshot.CommandsFor(context.Keyspace, link.Session, complete))
            writer.WriteAsync(command, stop).AsTask().GetAwaiter().GetResult();
        writer.DrainAsync().GetAwaiter().GetResult();
    }

    /// <summary>Returns the number of responses in the file. Whatever ends the watch, the next one finds out again.</summary>
    private async Task<long> SpoolAsync(WorkFile spool, long from, CancellationToken copied)
    {
        var (count, buffer) = (0L, new MemoryStream());
        try
        {
            await foreach (var response in link.Member.WatchAsync(from, copied))
            {
                if (response.CompactRevision > 0)
                    break;
                buffer.SetLength(0);
                response.WriteDelimitedTo(buffer);
                spool.Append(buffer.GetBuffer().AsSpan(0, (int)buffer.Length));
                count++;
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or LutraException or IOException)
        {
            // The responses so far are valid.
        }

        return count;
    }

    private async Task ReplayAsync(Stream spool, long responses, CancellationToken stop)
    {
        var feed = new ChangeFeed(link);
        for (; responses > 0; responses--)
            await feed.ApplyAsync(Pb.WatchResponse.Parser.ParseDelimitedFrom(spool), stop);
        await feed.DrainAsync();
    }

    private async Task<bool> DivergeAsync(string reason, CancellationToken stop)
    {
        if (context.State.Phase != FollowPhase.Diverged)
            context.Warn($"Stopped following {context.Settings.Source}, which was restored or replaced. {reason} Run 'lutra doctor'.");
        await context.WriteAsync(new DivergedCommand(link.Session, reason), stop);
        return false;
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
