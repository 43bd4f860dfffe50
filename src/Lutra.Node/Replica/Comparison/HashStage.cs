using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Replica.Comparison;

/// <summary>Hashes one piece of the history at a time in the background. Each piece has a view of its own, so none is held for long.</summary>
internal sealed class HashStage(KeyspaceStore keyspace, IScheduler scheduler) : IStage, IDisposable
{
    private const int StepBytes = 256 * 1024;

    private readonly Lock gate = new();
    private HashJob? job;
    // Stage only.
    private HashJob? begun;
    private PieceHasher? hasher;

    public string Name => "data comparison";

    public StageKind Kind => StageKind.Background;

    /// <summary>Starts a job. One that is still running is abandoned. Loop only.</summary>
    public void Begin(HashJob next)
    {
        lock (gate)
            job = next;
        scheduler.Ready(this);
    }

    /// <summary>Continues a job that waits for the applier. Loop only.</summary>
    public void Tick()
    {
        lock (gate)
        {
            if (job is null)
                return;
        }

        scheduler.Ready(this);
    }

    public bool Step()
    {
        HashJob? wanted;
        lock (gate)
            wanted = job;
        if (wanted != begun)
            CloseHasher();
        if (wanted is null || keyspace.Applied.Index < wanted.Piece?.Applied)
            return false;
        begun = wanted;
        try
        {
            if (hasher is null && !Open(wanted))
                End(wanted, null);
            else if (hasher!.Advance(StepBytes) == Work.Finished)
                End(wanted, hasher.IsWhole || wanted.Piece is null ? new HashedPiece(hasher.Hashed, hasher.Hash) : null);
        }
        catch (DiskException)
        {
            // The scrubber reports the damage.
            End(wanted, null);
        }

        return true;
    }

    /// <summary>Called when the stage no longer steps.</summary>
    public void Dispose() => CloseHasher();

    private bool Open(HashJob wanted)
    {
        var view = keyspace.PinDetached();
        var piece = wanted.Piece ?? view.HistoryFrom(wanted.From);
        if (view.Knows(piece))
        {
            hasher = new PieceHasher(view, piece, wanted.ReadBytesMax);
            return true;
        }

        view.Dispose();
        return false;
    }

    private void End(HashJob ended, HashedPiece? result)
    {
        CloseHasher();
        lock (gate)
        {
            if (job == ended)
                job = null;
        }

        ended.Done(result);
    }

    private void CloseHasher()
    {
        hasher?.Dispose();
        (hasher, begun) = (null, null);
    }
}

/// <param name="Piece">Null: the newest view's entries from <paramref name="From"/> on, up to <paramref name="ReadBytesMax"/>.</param>
/// <param name="ReadBytesMax">The most that is read; a given piece that needs more has no hash.</param>
/// <param name="Done">Called from the stage; with null if this node cannot hash the piece.</param>
internal sealed record HashJob(HistoryPlace From, HistoryPiece? Piece, long ReadBytesMax, Action<HashedPiece?> Done);

internal sealed record HashedPiece(HistoryPiece Piece, UInt128 Hash);
