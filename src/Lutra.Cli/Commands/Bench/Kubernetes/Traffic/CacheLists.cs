using System.Diagnostics;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>Full lists of a kind. Times their pages and checks every value.</summary>
internal sealed class CacheLists(KubernetesPlan plan, Measurements measured)
{
    /// <summary>Returns false if the list is incomplete: its revision was compacted, or it was stopped between two pages.</summary>
    public async Task<bool> ListAsync(StoreClient client, ObjectTable into, long revision, Func<bool> isStopped, CancellationToken cancellationToken)
    {
        var lister = new Lister(client, into.Kind, revision, plan.PageSize, keysOnly: false, key => Take(into, key));
        try
        {
            while (lister.HasMore && !isStopped())
            {
                var started = Stopwatch.GetTimestamp();
                await lister.NextPageAsync(cancellationToken);
                measured.Time(into.Kind.Count > ClusterObjects.QuietObjects ? RequestKind.ListPage : RequestKind.SmallList, started);
            }
        }
        catch (LutraException overtaken) when (overtaken.Error == LutraError.Compacted)
        {
            measured.Count(Tally.ListsCompacted);
        }

        if (lister.Fault is { } fault)
            measured.Fault($"the list of {into.Kind.Name} at revision {revision}: {fault}");
        return !lister.HasMore;
    }

    /// <summary>Starts again if a compaction overtakes the list, and throws <see cref="LutraException"/> if that keeps happening.</summary>
    public async Task<(ObjectTable Table, long Revision)> ListLatestAsync(StoreClient client, ObjectKind kind, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        do
        {
            var (table, revision) = (new ObjectTable(kind, kind.IsWritten), await client.RevisionAsync(kind.Start, cancellationToken));
            if (await ListAsync(client, table, revision, () => false, cancellationToken))
                return (table, revision);
        }
        while (Stopwatch.GetElapsedTime(started) < plan.Patience);
        throw new LutraException(LutraError.Compacted, $"An API server could not list {kind.Name} before the list's revision was compacted.");
    }

    private void Take(ObjectTable table, StoredKey key)
    {
        measured.Count(Tally.BytesListed, key.Value.Length);
        if (!table.Kind.TryParse(key.Key.Span, out var id) || id.Index >= table.Kind.Count)
        {
            measured.Fault($"{key.Name}: a list has this key, which the benchmark did not write");
            return;
        }

        if (!table.Kind.IsValue(key.Value.Span, id, key.Version))
            measured.Fault($"{key.Name}: a list has a wrong value for revision {key.ModRevision}");
        table[id.Index] = new ObjectState(key.ModRevision, (int)id.Generation, (int)key.Version);
    }
}
