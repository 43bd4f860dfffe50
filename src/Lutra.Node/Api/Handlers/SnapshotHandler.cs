using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Lutra.Keyspace.Snapshots;
using Lutra.Keyspace.Snapshots.Etcd;
using Lutra.Keyspace.Views;
using Lutra.Node.Admission;
using Lutra.Node.Replica.Loop;

namespace Lutra.Node.Api.Handlers;

/// <summary>
/// Streams snapshots of the running store. Each reads a pinned state at the speed of its receiver and holds one piece in memory.
/// </summary>
internal sealed class SnapshotHandler(
    NodeLoop loop, LutraNodeOptions nodeOptions, ReadHandler reads, CorruptionGuard damage, Func<KeyspaceView> pin, Action<NodeEvent> log)
{
    /// <summary>Each snapshot keeps its tables on disk until it ends.</summary>
    public const int SnapshotsMax = 8;

    // A receiver that has read nothing for this long gives way to a new one.
    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(5);

    // Holds an item for each snapshot in progress.
    private readonly Channel<bool> slots = Channel.CreateBounded<bool>(SnapshotsMax);

    public BackupRecord Record { get; } = new(nodeOptions.InMemory ? null : Path.Combine(nodeOptions.Directory, nodeOptions.Label));

    public IAsyncEnumerable<ReadOnlyMemory<byte>> StreamAsync(ClientAccount client, ReadOptions options, CancellationToken cancellationToken) =>
        AdmitAsync(client, options, Pieces, move => MoveInTurnAsync(move, client, cancellationToken), cancellationToken);

    public IAsyncEnumerable<EtcdSnapshotPiece> StreamEtcdAsync(ClientAccount client, ReadOptions options, CancellationToken cancellationToken) =>
        AdmitAsync(
            client, options, view => EtcdPieces(view, client), move => client.RunMaintenanceAsync(move, cancellationToken),
            cancellationToken);

    private async IAsyncEnumerable<T> AdmitAsync<T>(
        ClientAccount client, ReadOptions options, Func<KeyspaceView, IEnumerable<T?>> make, Func<Func<bool>, ValueTask<bool>> runSlice,
        [EnumeratorCancellation] CancellationToken cancellationToken)
        where T : struct
    {
        await TakeSlotAsync(client, cancellationToken).ConfigureAwait(false);
        Revision? unfinished = null;
        try
        {
            if (options.Consistency == Consistency.Linearizable)
                await reads.UpToDate().AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
            using var view = pin();
            unfinished = view.Revision;
            if (loop.Replica!.Standing is not { LeaderMember: not 0 })
            {
                var recency = SnapshotRecency.Describe(view.State.TimeMillis, TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
                log(new NodeEvent(NodeEventLevel.Warning, $"Sending a snapshot at revision {view.Revision} without a leader. {recency}"));
            }

            using var pieces = make(view).GetEnumerator();
            while (await runSlice(pieces.MoveNext).ConfigureAwait(false))
            {
                if (pieces.Current is { } made)
                    yield return made;
            }

            Record.Sent(TimeProvider.System.GetUtcNow());
            log(new NodeEvent(NodeEventLevel.Information, $"Backup at revision {unfinished} completed."));
            unfinished = null;
        }
        finally
        {
            if (unfinished is { } revision)
            {
                Record.EndedEarly(TimeProvider.System.GetUtcNow());
                log(new NodeEvent(NodeEventLevel.Warning, $"Backup at revision {revision} was interrupted and cannot be restored."));
            }

            slots.Reader.TryRead(out _);
        }
    }

    private async ValueTask TakeSlotAsync(ClientAccount client, CancellationToken cancellationToken)
    {
        if (slots.Writer.TryWrite(true))
            return;
        if (!client.Accounts.Snapshots.AbortLongestStalled(StalledAfter))
        {
            throw new LutraException(
                LutraError.Overloaded,
                $"This node is already sending {SnapshotsMax} snapshots, which is the limit. Try again when one has finished.");
        }

        await slots.Writer.WriteAsync(true, cancellationToken).ConfigureAwait(false);
    }

    // A piece in Lutra's format reads only a few adjacent blocks, which is not worth a thread.
    private static async ValueTask<bool> MoveInTurnAsync(Func<bool> move, ClientAccount client, CancellationToken cancellationToken)
    {
        using var turn = await client.TurnAsync(cancellationToken).ConfigureAwait(false);
        return move();
    }

    private IEnumerable<ReadOnlyMemory<byte>?> Pieces(KeyspaceView view)
    {
        using var source = new SnapshotSource(view, loop.Replica!.Cluster, TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
        using var writer = new SnapshotWriter(source);
        while (damage.Read(writer, static each => each.Next()))
            yield return writer.Chunk;
    }

    // Yields null while it measures or sorts, so that others get their turn and the caller can cancel.
    private IEnumerable<EtcdSnapshotPiece?> EtcdPieces(KeyspaceView view, ClientAccount client)
    {
        // Charged and not reserved, because it is held for as long as the client takes.
        var sortBytes = Math.Min(view.SortBytes, nodeOptions.Tuning.ResponseBytesMax);
        if (!client.TryCharge(sortBytes))
            throw ClientAccount.Overloaded();
        try
        {
            using var writer = new EtcdSnapshotWriter(view, sortBytes);
            while (damage.Read(writer, static each => each.Measure()))
                yield return null;
            var leftBytes = writer.ImageBytes;
            while (damage.Read(writer, static each => each.Next()))
            {
                leftBytes = Math.Max(0, leftBytes - writer.Piece.Length);
                yield return writer.Piece.IsEmpty ? null : new EtcdSnapshotPiece(writer.Piece, leftBytes);
            }
        }
        finally
        {
            client.Release(sortBytes);
        }
    }
}
