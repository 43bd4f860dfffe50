using Lutra.Abstractions.Keys;
using Lutra.Keyspace.Commands;

namespace Lutra.Keyspace.Following;

/// <summary>The changes of one revision of the source.</summary>
/// <param name="IsComplete">False if more changes of the same revision follow.</param>
internal sealed record ForeignRevision(long Revision, IReadOnlyList<ForeignChange> Changes, bool IsComplete);

/// <summary>Groups changes, which arrive in the source's order, by their revision.</summary>
/// <param name="bytesMax">A larger revision is returned in parts.</param>
internal sealed class RevisionAssembler(long bytesMax = 32 * 1024 * 1024)
{
    private List<ForeignChange> changes = [];
    private long sizeBytes;

    /// <summary>The revision of the last change; 0 if that revision is complete.</summary>
    public long Revision { get; private set; }

    /// <summary>Returns the changes before this one if they end a revision or reach the limit.</summary>
    public ForeignRevision? Add(in ForeignChange change)
    {
        var before = change.Version.ModRevision != Revision ? Complete() : sizeBytes >= bytesMax ? Take(isComplete: false) : null;
        Revision = change.Version.ModRevision;
        changes.Add(change);
        sizeBytes += change.SizeBytes;
        return before;
    }

    /// <summary>Ends the current revision; null if there is none.</summary>
    public ForeignRevision? Complete()
    {
        var last = changes.Count > 0 ? Take(isComplete: true) : null;
        Revision = 0;
        return last;
    }

    private ForeignRevision Take(bool isComplete)
    {
        var taken = changes;
        (changes, sizeBytes) = ([], 0);
        if (taken.Count > 1)
        {
            // Of two changes of one key, the last is the one that outlives a compaction in etcd.
            var seen = new HashSet<ReadOnlyMemory<byte>>(taken.Count, KeyComparer.Instance);
            taken.Reverse();
            taken.RemoveAll(change => !seen.Add(change.Key));
            taken.Reverse();
        }

        return new ForeignRevision(Revision, taken, isComplete);
    }
}
