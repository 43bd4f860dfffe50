using System.Runtime.CompilerServices;
using Lutra.Abstractions.History;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Node.Backup;
using Lutra.Node.Backup.Reading;
using Lutra.Recipes.History;
using Lutra.Recipes.Keys;

namespace Lutra.Cli.Commands.Revisions;

/// <summary>
/// A revert whose past state comes from a backup. The cluster cannot read that, so this process decides the steps and writes them as any
/// client does, with the same rules as a node.
/// </summary>
internal sealed class BackupRevert : IDisposable
{
    private readonly ILutraClient cluster;
    private readonly BackupHistory past;
    private readonly bool comparesWithCluster;

    private BackupRevert(ILutraClient cluster, BackupHistory past, RevertRequest request, bool comparesWithCluster) =>
        (this.cluster, this.past, Request, this.comparesWithCluster) = (cluster, past, request, comparesWithCluster);

    /// <summary>With both of its revisions.</summary>
    public RevertRequest Request { get; }

    /// <summary>Replays as much of the backup as the request needs.</summary>
    /// <param name="request">Its revisions are replaced with those of <paramref name="to"/> and <paramref name="until"/>.</param>
    /// <param name="findWritten">See <see cref="BackupSource.OfAsync"/>.</param>
    public static async Task<BackupRevert> OpenAsync(
        ILutraClient cluster, BackupSource backup, RevertRequest request, Moment to, Moment until,
        Func<CancellationToken, Task<string?>> findWritten)
    {
        var cancellationToken = backup.Interrupted;
        var last = await RetainedAsync(cluster, request.Range, until, cancellationToken);
        var isChosen = backup.Timeline is not null;
        (backup, var isOwn) = await backup.OfAsync(await cluster.StatusAsync(cancellationToken), findWritten);
        var isComplete = isOwn && last is { } needed && await backup.CatchUpAsync(needed);

        // Only the backup knows who wrote since, and what a compacted revision held. Otherwise the replay can end before the accident.
        var comparesWithCluster = request.User is null && last is not null;
        var end = !comparesWithCluster ? backup.OrNewest(until) : isComplete ? backup.OrNewest(to) : to;
        var past = backup.Open(to, end);
        try
        {
            var reached = new Revision(past.End.Revision);
            if (!isChosen && await RetainedAsync(cluster, request.Range, default, cancellationToken) < reached)
            {
                throw new BackupException(
                    $"The backup has revision {reached}, which the cluster has not reached, so a clone of the cluster may have written it. "
                    + "To use it all the same, name its --timeline from 'lutra backup list'.");
            }

            request = comparesWithCluster
                ? request with { To = reached, Until = last!.Value }
                : request with { To = await to.ResolveAsync(past, default, cancellationToken), Until = reached };
            if (request.Until < last && !isComplete)
                ErrorOutput.Warn($"the backup ends before revision {last}. Changes after revision {reached} are not reverted.");
            return request.Until < request.To && until != default
                ? throw new LutraException(LutraError.InvalidArgument, "--until must not be before --to.")
                : new BackupRevert(cluster, past, request, comparesWithCluster);
        }
        catch
        {
            past.Dispose();
            throw;
        }
    }

    public async IAsyncEnumerable<IReadOnlyList<KeyRevert>> PagesAsync(
        bool isDryRun, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var writer = new RevertWriter(cluster, Request.DropEndedLeases);
        await foreach (var page in InPagesAsync(comparesWithCluster ? CompareAsync(cancellationToken) : DiffAsync(cancellationToken)))
        {
            RevertStep[] steps = [];
            foreach (var batch in page.Chunk(LutraLimits.TransactionOperationsMax))
                steps = [.. steps, .. await DecideAsync(writer, batch, cancellationToken)];
            steps = RevertStep.LeaveOutMachines(steps);
            if (!isDryRun)
                await writer.WriteAsync(steps, cancellationToken);
            yield return [.. steps.Select(static step => step.ToResult())];
        }
    }

    /// <summary>The keys at the revision to go back to, for a request with neither a user nor an end.</summary>
    public IAsyncEnumerable<KeyValue> PastKeys(KeyRange range, CancellationToken cancellationToken) =>
        past.Keys(range, cancellationToken).ToAsyncEnumerable();

    public void Dispose() => past.Dispose();

    /// <summary>The cluster's revision at a moment, by default the current one; null if it has been compacted.</summary>
    private static async Task<Revision?> RetainedAsync(ILutraClient cluster, KeyRange range, Moment at, CancellationToken cancellationToken)
    {
        try
        {
            // The read also fails for a user who may not read the range, before the replay has taken its time.
            var revision = await at.ResolveAsync(cluster.History, default, cancellationToken);
            var read = await cluster.RangeAsync(new RangeOperation(range, Limit: 1, revision, KeysOnly: true), default, cancellationToken);
            return revision == Revision.None ? read.Revision : revision;
        }
        catch (LutraException early) when (early.Error == LutraError.Compacted)
        {
            return null;
        }
    }

    private static async IAsyncEnumerable<List<KeyDifference>> InPagesAsync(IAsyncEnumerable<KeyDifference> differences)
    {
        var (page, size) = (new List<KeyDifference>(), new RevertPage());
        await foreach (var each in differences)
        {
            while (!size.TryAdd(each))
            {
                yield return page;
                (page, size) = ([], new RevertPage());
            }

            page.Add(each);
        }

        if (page.Count > 0)
            yield return page;
    }

    /// <summary>The differences between two revisions of the backup.</summary>
    private IAsyncEnumerable<KeyDifference> DiffAsync(CancellationToken cancellationToken) => HistoryExtensions.ItemsAsync(
        next: null,
        (page, token) => past.DiffPageAsync(new DiffQuery(Request.Range, Request.To) { Page = page }, Request.User, token),
        cancellationToken);

    /// <summary>The differences between the backup's keys and the cluster's, which are both read in key order.</summary>
    private async IAsyncEnumerable<KeyDifference> CompareAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var old = past.Keys(Request.Range, cancellationToken).GetEnumerator();
        var before = Next();
        var present = new RangePager(cluster).KeysAsync(new RangeOperation(Request.Range, Revision: Request.Until), cancellationToken);
        await foreach (var after in present)
        {
            for (; before is not null && before.Key.Span.SequenceCompareTo(after.Key.Span) < 0; before = Next())
                yield return new KeyDifference(before, null);
            var same = before is not null && before.Key.Span.SequenceEqual(after.Key.Span) ? before : null;
            if (!RevertStep.HaveSameContent(same, after))
                yield return new KeyDifference(same, after);
            before = same is null ? before : Next();
        }

        for (; before is not null; before = Next())
            yield return new KeyDifference(before, null);

        KeyValue? Next() => old.MoveNext() ? old.Current : null;
    }

    private async Task<IEnumerable<RevertStep>> DecideAsync(RevertWriter writer, KeyDifference[] batch, CancellationToken cancellationToken)
    {
        long[] leases = [.. batch.Select(static each => each.Before?.Lease ?? 0).Where(static lease => lease != 0).Distinct()];
        var haveEnded = await Task.WhenAll(leases.Select(lease => HasEndedAsync(lease, cancellationToken)));
        var ended = leases.Where((_, at) => haveEnded[at]).ToHashSet();
        var keys = await writer.ReadAsync([.. batch.Select(static each => each.Key)], keysOnly: false, cancellationToken);
        return batch.Zip(
            keys, (each, now) => RevertStep.OfRevert(each, now, ended.Contains(each.Before?.Lease ?? 0), Request.DropEndedLeases));
    }

    private async Task<bool> HasEndedAsync(long lease, CancellationToken cancellationToken)
    {
        try
        {
            await cluster.LeaseAsync(lease, withKeys: false, cancellationToken);
            return false;
        }
        catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound)
        {
            return true;
        }
    }
}
