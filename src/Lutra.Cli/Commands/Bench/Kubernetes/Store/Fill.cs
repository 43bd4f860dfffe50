using Lutra.Abstractions.Text;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Traffic;
using Lutra.Cli.Output;
using Lutra.Protocol.Etcd;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Store;

/// <summary>Finds the objects of earlier runs and writes those that are missing.</summary>
internal sealed class Fill(StoreClient client, KubernetesPlan plan, ClusterObjects objects, EventWriter events, CancellationToken cancellationToken)
{
    private const int EventsPerTransaction = 100;

    private readonly ParallelOptions several = new() { MaxDegreeOfParallelism = 8, CancellationToken = cancellationToken };
    private readonly Lock gate = new();
    private long missingEvents;
    private long written;

    /// <summary>The number of objects that were there.</summary>
    public long Reused { get; private set; }

    public long Missing { get; private set; }

    /// <summary>The size of all values but those of events.</summary>
    public long ValueBytes { get; private set; }

    public async Task ReadAsync()
    {
        foreach (var table in objects.Cached)
        {
            var (kind, before) = (table.Kind, Reused);
            string? refusal = null;
            var lister = new Lister(client, kind, await client.RevisionAsync(kind.Start, cancellationToken), plan.PageSize, keysOnly: true, key => refusal ??= Take(table, key));
            while (lister.HasMore && refusal is null)
                await lister.NextPageAsync(cancellationToken);
            if (refusal is not null)
                throw new LutraException(LutraError.ChangeRefused, refusal);
            Missing += kind.Count - (Reused - before);
            for (var index = 0; index < kind.Count; index++)
                ValueBytes += kind.LengthOf(new ObjectId(index));
        }

        var present = await events.CountAsync(client, cancellationToken);
        missingEvents = Math.Max(0, (long)(plan.EventsPerSecond * plan.EventLife.TotalSeconds) - present);
        Reused += present;
        Missing += missingEvents;
    }

    /// <param name="progress">Receives the number of objects written.</param>
    public async Task<long> WriteAsync(Action<double> progress)
    {
        // Groups arrive in no particular order, as deployments do.
        foreach (var table in objects.Cached)
        {
            var groups = new Rotation((table.Kind.Count + ObjectId.GroupSize - 1) / ObjectId.GroupSize);
            await Parallel.ForAsync(0, groups.Count, several, async (turn, ending) => Advance(await WriteGroupAsync(table, groups[turn], ending), progress));
        }

        // The leases end one after the other, so events expire from the start. The shortest are granted last.
        var perLease = (long)Math.Clamp(plan.EventsPerSecond * plan.Minute.TotalSeconds, 1, EventWriter.EventsPerLease);
        var leases = (missingEvents + perLease - 1) / perLease;
        await Parallel.ForAsync(0, leases, several, async (turn, ending) =>
        {
            var count = Math.Min(perLease, missingEvents - (turn * perLease));
            await WriteEventsAsync(turn * perLease, count, plan.EventLife * (leases - turn) / leases, ending);
            Advance(count, progress);
        });
        return written;
    }

    private string? Take(ObjectTable table, StoredKey key)
    {
        if (!table.Kind.TryParse(key.Key.Span, out var id) || (id.Index < table.Kind.Count && table[id.Index].Exists))
            return $"{key.Name} was not written by the benchmark. Choose another --prefix.";
        if (id.Index >= table.Kind.Count)
        {
            return $"The store was filled for more than {(table == objects.Pods ? Plural.Of(plan.Pods, "pod") : Plural.Of(plan.Nodes, "node"))}. "
                + $"Choose another --prefix, or run this with the same --endpoints: lutra del --prefix {ShellWord.Quote(plan.Prefix)}";
        }

        table[id.Index] = new ObjectState(key.ModRevision, (int)id.Generation, (int)key.Version);
        Reused++;
        return null;
    }

    private async Task<int> WriteGroupAsync(ObjectTable table, int group, CancellationToken ending)
    {
        var (kind, first) = (table.Kind, group * ObjectId.GroupSize);
        ObjectId[] missing = [.. Enumerable.Range(first, Math.Min(ObjectId.GroupSize, kind.Count - first)).Where(index => !table[index].Exists).Select(index => new ObjectId(index))];
        if (missing.Length == 0)
            return 0;

        // The compare keeps a repeated transaction from being applied twice.
        var request = new TxnRequest { Compare = { Requests.HasRevision(kind.Key(missing[0]), 0) }, Failure = { Requests.Read(kind.Key(missing[0])) } };
        request.Success.AddRange(missing.Select(id => Requests.Put(kind.Key(id), kind.Value(id, 1))));
        var (reply, wasRepeated) = await client.TransactAsync(request, ending);
        var revision = reply.Succeeded ? reply.Header.Revision
            : wasRepeated && Requests.FoundBy(reply) is { } applied ? applied.ModRevision
            : throw new LutraException(LutraError.ChangeRefused, $"Another client is writing below {plan.Prefix}. Stop it, or choose another --prefix.");
        foreach (var id in missing)
            table[id.Index] = new ObjectState(revision, 0, 1);
        return missing.Length;
    }

    private async Task WriteEventsAsync(long first, long count, TimeSpan life, CancellationToken ending)
    {
        var lease = await client.GrantAsync(life, ending);
        try
        {
            for (var done = 0L; done < count; done += EventsPerTransaction)
            {
                var request = new TxnRequest();
                for (var number = done; number < Math.Min(count, done + EventsPerTransaction); number++)
                {
                    var id = events.NewId(first + number);
                    request.Success.Add(Requests.Put(objects.Events.Key(id), objects.Events.Value(id, 1), lease));
                }

                await client.TransactAsync(request, ending);
            }
        }
        catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound)
        {
            // The rest would have expired by now.
        }
    }

    private void Advance(long count, Action<double> progress)
    {
        lock (gate)
            progress(written += count);
    }
}
