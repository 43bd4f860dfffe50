using Lutra.Keyspace.Views;
using Lutra.Node.Backup.Format;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Backup.Writing;

/// <summary>
/// Writes one base copy from a pinned view, so that its position and its data agree, and reads it back. A request that fails can be
/// repeated. One thread only.
/// </summary>
internal sealed class BaseWriter : IDisposable
{
    private readonly BackupContext context;
    private readonly KeyspaceView view;
    private readonly StateScan scan;
    private readonly Term term;
    private readonly ByteWriter part = new();
    private long entries;
    private int partsReadBack;
    private bool isPinned = true;

    public BaseWriter(BackupContext context, Timeline timeline)
    {
        (this.context, Timeline) = (context, timeline);
        var starting = context.Agreement.Starting;
        (view, var timeMillis) = starting?.Take() is { } pinned
            ? (pinned, starting.BegunAtMillis)
            : (context.Replica.Keyspace.PinDetached(), context.Clock.WallMillis);
        scan = view.OpenStateScan();
        term = view.Applied.Term;
        var point = new BackupPoint((long)view.Applied.Index.Value, view.Revision.Value, timeMillis);
        Copy = new BaseCopy(point, context.Replica.Raft.Id.Value, Parts: 0);
    }

    public Timeline Timeline { get; }

    /// <summary>With the parts so far.</summary>
    public BaseCopy Copy { get; private set; }

    /// <summary>Only <see cref="TryFinish"/> is left, and nothing is pinned any more.</summary>
    public bool HasAllParts => !isPinned;

    /// <summary>Reading the tables failed. The scan would skip entries if it went on, so the copy must be given up.</summary>
    public bool IsBroken { get; private set; }

    public void WritePart()
    {
        IsBroken = true;
        while (part.Length < context.Options.Tuning.BackupObjectBytes && scan.Next())
        {
            entries++;
            part.Bytes(scan.Key);
            part.Varint(scan.Version);
            part.Bytes(scan.Value.Span);
        }

        IsBroken = false;
        if (part.Length > 0)
        {
            Timeline.Put(Copy.PartName(Copy.Parts), part.Written);
            Copy = Copy with { Parts = Copy.Parts + 1 };
            part.Clear();
        }

        if (scan.Hash is not null)
            Dispose();
    }

    /// <summary>Writes the manifest, which makes the copy count as restorable, once the parts have been read back.</summary>
    /// <param name="progressed">Called after each part.</param>
    /// <returns>False if a later leader has deleted the parts meanwhile.</returns>
    /// <exception cref="BackupDamageException">The destination does not return what was written.</exception>
    public bool TryFinish(Action progressed)
    {
        if (Timeline.List(Copy.PartsPrefix).Count() < Copy.Parts)
            return false;
        foreach (var (_, content) in Timeline.ReadParts(Copy, partsReadBack))
        {
            content();
            partsReadBack++;
            progressed();
        }

        var manifest = new ByteWriter();
        new BaseManifest(context.Replica.Cluster, term, entries, scan.Hash!.Value).Write(manifest);
        Timeline.Put(Copy.Name, manifest.Written);
        Timeline.Read(Copy);
        return true;
    }

    public void Dispose()
    {
        if (!isPinned)
            return;
        isPinned = false;
        scan.Dispose();
        view.Dispose();
    }
}
