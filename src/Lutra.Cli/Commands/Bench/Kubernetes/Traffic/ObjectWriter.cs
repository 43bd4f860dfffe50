using Google.Protobuf;
using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;
using Lutra.Protocol.Etcd;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>
/// Writes and reads the objects of a kind, and checks the replies against what the store acknowledged before. An index has one call at a
/// time. If a repeated transaction fails its compare, its read shows whether an earlier attempt was applied.
/// </summary>
internal sealed class ObjectWriter(ObjectTable table, RequestKind timed, Measurements measured, CancellationToken cancellationToken)
{
    private const int UpdatesPerConflict = 100;

    private readonly ObjectKind kind = table.Kind;
    private readonly bool[] reserved = new bool[table.Kind.Count];
    private long updates;

    public RequestKind Timed => timed;

    /// <summary>Returns false, and counts the request as skipped, if the index is still in use.</summary>
    public bool TryReserve(int index)
    {
        var isFree = !Interlocked.Exchange(ref reserved[index], true);
        if (!isFree)
            measured.Count(Tally.Skipped);
        return isFree;
    }

    public void Release(int index) => Volatile.Write(ref reserved[index], false);

    public async Task UpdateAsync(StoreClient client, int index, long intended)
    {
        var (state, id, key) = Of(index);
        var value = kind.Value(id, state.Version + 1);
        if (Interlocked.Increment(ref updates) % UpdatesPerConflict == 0)
        {
            // As an API server does whose cache is behind.
            var (refusal, _) = await client.TransactAsync(Requests.Update(key, state.Revision - 1, value), cancellationToken);
            measured.Count(Tally.Conflicts);
            Check("an update with an old revision", index, Requests.FoundBy(refusal));
        }

        var (reply, wasRepeated) = await client.TransactAsync(Requests.Update(key, state.Revision, value), cancellationToken);
        Settle("an update", id, reply, wasRepeated, Requests.FoundBy(reply));
        measured.Wrote(timed, intended, value.Length);
    }

    /// <summary>Creates the next generation.</summary>
    public async Task CreateAsync(StoreClient client, int index, long intended)
    {
        table[index] = new ObjectState(0, table[index].Generation + 1, 0);
        var (_, id, key) = Of(index);
        var value = kind.Value(id, 1);
        var (reply, wasRepeated) = await client.TransactAsync(Requests.Create(key, value), cancellationToken);
        var found = reply.Succeeded ? null : (await client.RangeAsync(Requests.Get(key), cancellationToken)).Kvs.FirstOrDefault();
        Settle("a creation", id, reply, wasRepeated, found);
        measured.Wrote(timed, intended, value.Length);
    }

    public async Task DeleteAsync(StoreClient client, int index, long intended)
    {
        var (state, _, key) = Of(index);
        var (reply, wasRepeated) = await client.TransactAsync(Requests.Delete(key, state.Revision), cancellationToken);
        if (!reply.Succeeded && !(wasRepeated && Requests.FoundBy(reply) is null))
            Report("a deletion", index, Requests.FoundBy(reply));
        table[index] = state with { Revision = 0 };
        measured.Wrote(timed, intended, 0);
    }

    public async Task GetAsync(StoreClient client, int index, long intended)
    {
        Check("a read", index, (await client.RangeAsync(Requests.Get(Of(index).Key), cancellationToken)).Kvs.FirstOrDefault());
        measured.Time(RequestKind.PodGet, intended);
    }

    /// <summary>Records the outcome of a put.</summary>
    /// <param name="found">The key as it was after a failed compare.</param>
    public void Settle(string what, ObjectId id, TxnResponse reply, bool wasRepeated, Protocol.Etcd.KeyValue? found)
    {
        var state = table[id.Index];
        if (reply.Succeeded)
        {
            table[id.Index] = state with { Revision = reply.Header.Revision, Version = state.Version + 1 };
            return;
        }

        if (!wasRepeated || found?.Version != state.Version + 1 || !kind.IsValue(found.Value.Span, id, found.Version))
            Report(what, id.Index, found);
        table[id.Index] = state with { Revision = found?.ModRevision ?? 0, Version = (int)(found?.Version ?? 0) };
    }

    private (ObjectState State, ObjectId Id, ByteString Key) Of(int index)
    {
        var id = new ObjectId(index, table[index].Generation);
        return (table[index], id, kind.Key(id));
    }

    private void Check(string what, int index, Protocol.Etcd.KeyValue? found)
    {
        var (state, id, key) = Of(index);
        if ((found?.ModRevision ?? 0) != state.Revision)
            Report(what, index, found);
        else if (found is not null && !kind.IsValue(found.Value.Span, id, state.Version))
            measured.Fault($"{key.ToStringUtf8()}: {what} returned a wrong value");
    }

    private void Report(string what, int index, Protocol.Etcd.KeyValue? found) => measured.Fault(
        $"{Of(index).Key.ToStringUtf8()}: {what} found {(found is null ? "no key" : $"revision {found.ModRevision}")}, but the last acknowledged write has revision {table[index].Revision}");
}
