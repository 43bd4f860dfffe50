using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Lutra.Abstractions.Text;
using Lutra.Recipes.Keys;
using Lutra.Recipes.Stores;

namespace Lutra.Recipes.StateMachines.Log;

/// <summary>
/// The keys of one state machine, and the transactions on them (docs/formats.md, docs/design/decisions/state-machines.md).
/// </summary>
internal sealed class StoredMachine
{
    private const string Reverting = "reverting";
    private const int ChunkBytes = 256 * 1024;

    private readonly ILutraClient client;
    private readonly string headKey;
    private readonly string tailKey;
    private readonly string batches;
    private readonly string snapshots;

    public StoredMachine(ILutraClient client, string prefix)
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        (this.client, Prefix) = (client, prefix.EndsWith('/') ? prefix : prefix + '/');
        (headKey, tailKey, batches, snapshots) = ($"{Prefix}log/head", $"{Prefix}log/tail", $"{Prefix}log/batches/", $"{Prefix}snapshots/");
    }

    public string Prefix { get; }

    public string HeadKey => headKey;

    /// <summary>Whether another attempt may succeed.</summary>
    public bool IsTransient(Exception failure) =>
        failure is LutraException { IsClientDisposed: false } refused
        && client is not IEmbeddedStore { Ending.IsCancellationRequested: true }
        && (refused.IsOutage || refused.Error is LutraError.Compacted or LutraError.FutureRevision);

    /// <summary>The revision of the newest batch; none if the state machine is gone.</summary>
    public async ValueTask<Revision> ReadTailAsync(CancellationToken cancellationToken) =>
        (await client.GetAsync(tailKey, default(ReadOptions), cancellationToken).ConfigureAwait(false))?.ModRevision ?? default;

    /// <summary>Whether the store has the cursor's head and tail at the cursor's revision.</summary>
    public async ValueTask<bool> HasPassedAsync(LogCursor at, CancellationToken cancellationToken) =>
        (await ReadEndAsync(at.Revision, cancellationToken).ConfigureAwait(false)).End == at;

    public IAsyncEnumerable<WatchBatch> WatchLogAsync(Revision after, CancellationToken cancellationToken) =>
        client.WatchAsync(new WatchOperation(Do.GetPrefix($"{Prefix}log/").Range, after.Next) { ContinuesRead = true }, cancellationToken);

    public IAsyncEnumerable<WatchBatch> WatchHeadAsync(Revision after, CancellationToken cancellationToken) =>
        client.WatchAsync(new WatchOperation(Do.Get(headKey).Range, after.Next), cancellationToken);

    /// <summary>
    /// Appends a batch unless it is there. It fails once the head has moved, because the batch may have been stored and trimmed since.
    /// </summary>
    /// <returns>Whether this call stored it.</returns>
    public async ValueTask<bool> AppendAsync(LogCursor at, string name, ReadOnlyMemory<byte> records, CancellationToken cancellationToken)
    {
        var key = BatchesOf(at.Head.Generation) + name;
        var append = new TransactionOperation(
            [When.Missing(key), When.Unchanged(headKey, at.HeadRevision)], [Do.Put(key, records), Do.Put(tailKey, name)], []);
        return (await client.TransactAsync(append, default, cancellationToken).ConfigureAwait(false)).Succeeded;
    }

    /// <summary>Interprets the events of one revision, which must be an append or a new snapshot.</summary>
    /// <param name="batch">What was appended; null for a snapshot.</param>
    /// <returns>Null if something else has changed the keys.</returns>
    public LogCursor? Advance(LogCursor at, ReadOnlySpan<WatchEvent> events, out KeyValue? batch)
    {
        var (revision, tail, head, deletes) = (events[0].Current.ModRevision, (KeyValue?)null, (KeyValue?)null, 0);
        batch = null;
        foreach (var (isDelete, key, _) in events)
        {
            var name = key.KeyText();
            var isBatch = name.StartsWith(batches, StringComparison.Ordinal);
            if (isDelete)
                deletes += isBatch ? 1 : 0;
            else if (isBatch)
                batch = key;
            else if (name == tailKey)
                tail = key;
            else if (name == headKey)
                head = key;
        }

        if (events.Length == 2 && batch?.Version == 1 && tail?.Version == at.Position + 1)
            return at with { Revision = revision, TailRevision = revision, Position = tail.Version };
        return events.Length == deletes + 1 && SnapshotHead.Decode(head) is { } next && next.Generation == at.Head.Generation + 1
            ? at with { Revision = revision, Head = next, HeadRevision = revision }
            : null;
    }

    /// <summary>Reads the head and the tail.</summary>
    /// <param name="revision">None: the newest.</param>
    /// <returns>The revision that was read, and the end of the log there; null if the keys are missing or were changed.</returns>
    public async Task<(Revision Revision, LogCursor? End)> ReadEndAsync(Revision revision, CancellationToken cancellationToken)
    {
        var both = client.Transaction().Then(Do.Get(headKey) with { Revision = revision }, Do.Get(tailKey) with { Revision = revision });
        var read = await both.RunAsync(cancellationToken).ConfigureAwait(false);
        revision = revision == default ? read.Revision : revision;
        return (revision, EndOf(revision, read.ReadKey(0), read.ReadKey(1)));
    }

    /// <returns>Null if the batches are not those that were appended.</returns>
    public Task<StoredLog?> ReadBatchesAsync(LogCursor end, CancellationToken cancellationToken) =>
        ReadBatchesAsync(end, KeysAt(client, end.Revision, cancellationToken));

    /// <summary>The content of the head's chunks; null if it is not what was stored.</summary>
    public Task<byte[]?> ReadSnapshotAsync(LogCursor at, CancellationToken cancellationToken) =>
        ReadSnapshotAsync(at, KeysAt(client, at.Revision, cancellationToken));

    public static KeyReader KeysAt(ILutraClient client, Revision revision, CancellationToken cancellationToken) => range =>
        new RangePager(client) { FirstPageKeys = 8 }.KeysAsync(new RangeOperation(range, Revision: revision), cancellationToken);

    /// <summary>Updates the record of the enums. A process that cannot write still checks its own against it.</summary>
    public async Task UpdateEnumsAsync(Func<KeyValue?, byte[]> update, CancellationToken cancellationToken)
    {
        try
        {
            await client.UpdateAsync(Encoding.UTF8.GetBytes($"{Prefix}enums"), update, cancellationToken).ConfigureAwait(false);
        }
        catch (LutraException refused)
            when (refused.Error is LutraError.Denied or LutraError.ReadOnly or LutraError.NoSpace or LutraError.QuotaExceeded)
        {
            // The next process that can write adds them.
        }
    }

    /// <summary>Whether the prefix has no keys, except for the chunks of an unfinished creation.</summary>
    public async Task<bool> IsEmptyAsync(Revision revision, CancellationToken cancellationToken)
    {
        var counts = client.Transaction().Then(CountOf(Prefix), CountOf($"{snapshots}1-"));
        var results = (await counts.RunAsync(cancellationToken).ConfigureAwait(false)).Results;
        return ((RangeResult)results[0]).Count == ((RangeResult)results[1]).Count;

        RangeOperation CountOf(string prefix) => Do.GetPrefix(prefix) with { CountOnly = true, Revision = revision };
    }

    /// <summary>Stores a snapshot, moves the head to it, and deletes what that makes useless.</summary>
    /// <param name="replaces">The revision of the current head; none if there is none.</param>
    /// <returns>False if another snapshot has replaced that head first. Its writer deletes the chunks of this one.</returns>
    public async Task<bool> SaveAsync(SnapshotHead head, Revision replaces, byte[] content, CancellationToken cancellationToken)
    {
        head = head with { Id = $"{head.Generation}-{Guid.NewGuid():N}", Sha256 = ChecksumOf(content) };
        var guarded = client.Transaction().If(When.Unchanged(headKey, replaces));
        var folder = $"{snapshots}{head.Id}/";
        try
        {
            for (var start = 0; start < content.Length; start += ChunkBytes)
            {
                var length = Math.Min(ChunkBytes, content.Length - start);
                var chunk = Do.Put($"{folder}{start / ChunkBytes:D5}", content.AsMemory(start, length));
                if (!(await guarded.Then(chunk).RunAsync(cancellationToken).ConfigureAwait(false)).Succeeded)
                    return false;
            }
        }
        catch (LutraException refused) when (!refused.IsOutage)
        {
            // In a full store, the chunks would take the space that the log needs.
            await client.DeletePrefixAsync(folder, cancellationToken).ConfigureAwait(false);
            throw;
        }

        // The batches of the previous generation stay, because some of them are newer than the snapshot.
        var (all, own) = (Do.GetPrefix(snapshots).Range, Do.GetPrefix(folder).Range);
        Operation[] trim = head.Revision == 0
            ? [Do.DeletePrefix(batches), Do.Put(tailKey, "")]
            : [new DeleteOperation(Do.GetPrefix(batches).Range with { End = Encoding.UTF8.GetBytes(BatchesOf(head.Generation - 1)) })];
        var move = guarded.Then(trim).Then(Do.Put(headKey, head.Encode()))
            .Then(new DeleteOperation(all with { End = own.From }), new DeleteOperation(all with { From = own.End!.Value }));
        return (await move.RunAsync(cancellationToken).ConfigureAwait(false)).Succeeded;
    }

    /// <summary>Reads the snapshot and the log of an earlier revision; null if there was no intact state machine.</summary>
    public async Task<Past?> ReadPastAsync(KeyReader keys)
    {
        var head = await ListAsync(keys, Do.Get(headKey)).ConfigureAwait(false);
        var tail = await ListAsync(keys, Do.Get(tailKey)).ConfigureAwait(false);
        return EndOf(default, head.FirstOrDefault(), tail.FirstOrDefault()) is { } end
            && await ReadBatchesAsync(end, keys).ConfigureAwait(false) is { } log
            && await ReadSnapshotAsync(end, keys).ConfigureAwait(false) is { } snapshot
                ? new Past(end.Head, Join(log.Batches.Select(batch => batch.Value).Prepend(snapshot)))
                : null;
    }

    /// <summary>The command line that reverts this state machine, in quotation marks.</summary>
    public string RevertLine(string to) => $"\"lutra revert --to {to} --prefix {ShellWord.Quote(Prefix)}\"";

    /// <summary>Names both ways to take back a revision and all later ones.</summary>
    public string RevertBefore(Revision bad) =>
        $"{RevertLine($"{bad.Value - 1}")} or RevertStateMachineAsync with revision {bad.Value - 1}";

    public bool BeginsRevert(KeyValue change) => change.KeyText() == headKey && change.Text() == Reverting;

    /// <summary>Makes them the newest snapshot, without the application's types.</summary>
    public async Task RevertAsync(Past past, CancellationToken cancellationToken)
    {
        // An invalid head stops all appends, so the tail keeps its version.
        var stop = client.Transaction().Then(Do.Put(headKey, Reverting), Do.Get(headKey), Do.Get(tailKey));
        var stopped = await stop.RunAsync(cancellationToken).ConfigureAwait(false);
        var (headVersion, tailVersion) = (stopped.ReadKey(1)!.Version, stopped.ReadKey(2)?.Version ?? 0);
        var head = past.Head with { Generation = headVersion + 1, Position = tailVersion + 1, Revision = 0 };
        if (!await SaveAsync(head, stopped.Revision, past.Content, cancellationToken).ConfigureAwait(false))
            throw new StateMachineException($"Something else changed '{headKey}' during the revert. Repeat it.");
    }

    private static LogCursor? EndOf(Revision revision, KeyValue? head, KeyValue? tail) =>
        SnapshotHead.Decode(head) is { } decoded && tail is not null
            ? new LogCursor(revision, decoded, head!.ModRevision, tail.Version, tail.ModRevision)
            : null;

    private static string ChecksumOf(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));

    public static byte[] Join(IEnumerable<ReadOnlyMemory<byte>> parts)
    {
        var (joined, length) = (new byte[parts.Sum(part => part.Length)], 0);
        foreach (var part in parts)
        {
            part.CopyTo(joined.AsMemory(length));
            length += part.Length;
        }

        return joined;
    }

    private string BatchesOf(long generation) => string.Create(CultureInfo.InvariantCulture, $"{batches}{generation:D10}/");

    private async Task<StoredLog?> ReadBatchesAsync(LogCursor end, KeyReader keys)
    {
        var listed = await ListAsync(keys, Do.GetPrefix(batches)).ConfigureAwait(false);
        List<KeyValue> log = [.. listed.Where(batch => batch.ModRevision.Value > end.Head.Revision).OrderBy(batch => batch.ModRevision)];
        var isIntact = end.Head.Position + log.Count == end.Position && log.TrueForAll(batch => batch.Version == 1)
            && log.DistinctBy(batch => batch.ModRevision).Count() == log.Count
            && (log.Count == 0 || log[^1].ModRevision == end.TailRevision);
        return isIntact ? new(listed.Find(batch => batch.ModRevision.Value == end.Head.Revision), log) : null;
    }

    private async Task<byte[]?> ReadSnapshotAsync(LogCursor at, KeyReader keys)
    {
        var chunks = await ListAsync(keys, Do.GetPrefix($"{snapshots}{at.Head.Id}/")).ConfigureAwait(false);
        var content = Join(chunks.Select(chunk => chunk.Value));

        // The caller may continue on this stack, which would keep the chunks alive while it loads the state.
        chunks.Clear();
        return ChecksumOf(content) == at.Head.Sha256 && (uint)at.Head.StateBytes <= content.Length ? content : null;
    }

    private static async Task<List<KeyValue>> ListAsync(KeyReader keys, RangeOperation get)
    {
        List<KeyValue> found = [];
        await foreach (var key in keys(get.Range).ConfigureAwait(false))
            found.Add(key);
        return found;
    }

    /// <param name="Content">The state, followed by the records of the log.</param>
    internal sealed record Past(SnapshotHead Head, byte[] Content);
}

/// <param name="Request">The batch that asked for the snapshot; null after a creation or a revert.</param>
/// <param name="Batches">Those after it, in order.</param>
internal sealed record StoredLog(KeyValue? Request, List<KeyValue> Batches);

/// <summary>Lists keys as they were at one revision, in a store or a backup.</summary>
internal delegate IAsyncEnumerable<KeyValue> KeyReader(KeyRange range);

/// <summary>A place in a state machine's log.</summary>
/// <param name="Revision">The store's revision there.</param>
/// <param name="Position">The version of the tail, which counts the batches.</param>
/// <param name="TailRevision">The revision of the last batch.</param>
internal sealed record LogCursor(Revision Revision, SnapshotHead Head, Revision HeadRevision, long Position, Revision TailRevision);
