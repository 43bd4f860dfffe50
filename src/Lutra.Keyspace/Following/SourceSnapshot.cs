using Lutra.Abstractions.Keys;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Reads;
using Lutra.Keyspace.Snapshots.Etcd;
using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Storage.Files;

namespace Lutra.Keyspace.Following;

/// <summary>A snapshot of the source in etcd's format, as the changes that a follower lacks. Reads it in bounded memory.</summary>
/// <param name="file">The caller disposes it.</param>
/// <param name="contents">What the check of the file has found.</param>
/// <param name="progress">Receives values from 0 to 1 during each pass over the file. May throw to end the pass.</param>
internal sealed class SourceSnapshot(IFile file, EtcdSnapshotContents contents, Action<double> progress)
{
    // The memory for sorting the follower's keys by revision.
    private const long SortBytes = 32 * 1024 * 1024;

    public long Revision => contents.Revision.Value;

    /// <summary>0 if nothing was compacted.</summary>
    public long Floor => contents.CompactRevision.Value;

    public AuthState Auth => contents.Auth;

    /// <summary>The command that publishes the copy.</summary>
    public EndCopyCommand End(ulong session) => new(session, Revision, Floor, contents.RaisedTo);

    public IEnumerable<GrantedLease> Leases()
    {
        using var reader = new EtcdSnapshotReader(file);
        while (reader.Next() && reader.IsLease)
            yield return reader.Lease;
    }

    /// <summary>The revisions in a range, in order.</summary>
    public IEnumerable<ForeignRevision> Revisions(long after, long upTo = long.MaxValue)
    {
        using var reader = new EtcdSnapshotReader(file);
        var assembler = new RevisionAssembler();
        while (reader.Next() && (reader.IsLease || reader.Version.ModRevision <= upTo))
        {
            progress(reader.Progress);
            if (reader.IsLease || reader.Version.ModRevision <= after)
                continue;
            var version = reader.Version with { StoredValue = reader.Version.StoredValue.ToArray() };
            if (assembler.Add(new ForeignChange(reader.Key.ToArray(), version)) is { } revision)
                yield return revision;
        }

        if (assembler.Complete() is { } last)
            yield return last;
    }

    /// <summary>Why the snapshot does not continue the follower's history, as a sentence; null if it does.</summary>
    /// <param name="complete">The follower has all changes up to this revision.</param>
    /// <exception cref="LutraException">Unavailable: only a snapshot after the source's running compaction can tell.</exception>
    public string? FindDivergence(KeyspaceView follower, long complete)
    {
        if (Revision < complete)
            return $"The source is at revision {Revision}, but this cluster has applied revision {complete}.";
        using (var reader = new EtcdSnapshotReader(file))
        {
            // etcd removes compacted versions in the background, so the file may have some that the follower has dropped.
            var droppedBelow = reader.IsCompacting ? follower.CompactRevision.Value : 0;
            foreach (var revision in Revisions(after: droppedBelow, complete))
            {
                if (!revision.Changes.All(follower.Has))
                    return $"The source has a change at revision {revision.Revision} that this cluster does not have.";

                // A restore that raises the revision marks the lost revisions as compacted, but leaves the versions that they replaced.
                if (revision.Revision < Floor && revision.Changes.Any(change => IsReplaced(change, revision.Revision)))
                {
                    return reader.IsCompacting
                        ? throw new LutraException(LutraError.Unavailable, "The source has not finished its compaction.")
                        : $"The source lacks later changes of a key that was written at revision {revision.Revision}.";
                }
            }
        }

        // Only a compaction removes versions.
        if (Floor <= complete && !BeginsAsStaged(follower, complete + 1))
            return $"The source lacks changes that this cluster has received of revision {complete + 1}.";
        return Floor <= complete && Vanished(follower, complete).Any()
            ? $"The source lacks keys that this cluster has at revision {complete}."
            : null;

        bool IsReplaced(ForeignChange change, long revision) =>
            follower.LastChangeOf(change.Key.Span, Math.Min(Floor, complete + 1)) > revision;
    }

    /// <summary>The commands that stage what a follower lacks. After any of them, a later snapshot can continue the copy.</summary>
    /// <param name="complete">The follower has all changes up to this revision.</param>
    public IEnumerable<ChangesCommand> CommandsFor(
        KeyspaceStore follower, ulong session, long complete, int changesMax = FollowRules.ItemsMax)
    {
        var commands = new ChangeCommands(session, complete, changesMax);
        if (Floor > complete)
        {
            using var view = follower.PinDetached();
            foreach (var change in Vanished(view, complete))
            {
                if (commands.Add(change) is { } full)
                    yield return full;
            }
        }

        foreach (var full in Revisions(after: complete).SelectMany(commands.Add))
            yield return full;
        yield return commands.Flush(upTo: Revision);
    }

    /// <summary>Whether a revision begins with the part of it that the follower has staged, if any.</summary>
    private bool BeginsAsStaged(KeyspaceView follower, long revision)
    {
        using var ours = follower.ChangesOf(revision);
        using var theirs = Revisions(after: revision - 1, revision).SelectMany(part => part.Changes).GetEnumerator();
        for (; ours.Revision.Value > 0; ours.Next())
        {
            if (!theirs.MoveNext() || !theirs.Current.Key.Span.SequenceEqual(ours.Key.Span) || !follower.Has(theirs.Current))
                return false;
        }

        return true;
    }

    /// <summary>The follower's live keys whose versions are not in the snapshot.</summary>
    private IEnumerable<ForeignChange> Vanished(KeyspaceView follower, long complete)
    {
        // A part of the next revision may be staged.
        using var ours = follower.OpenLiveKeysByRevision(complete + 1, SortBytes);
        using var theirs = Revisions(after: 0, complete + 1).GetEnumerator();
        var (keys, keysRevision) = (new HashSet<ReadOnlyMemory<byte>>(KeyComparer.Instance), 0L);
        var hasMore = theirs.MoveNext();
        while (ours.MoveNext())
        {
            if (ours.IsSorting)
                continue;
            if (ours.Version.ModRevision != keysRevision)
                keys.Clear();
            for (keysRevision = ours.Version.ModRevision; hasMore && theirs.Current.Revision <= keysRevision; hasMore = theirs.MoveNext())
            {
                if (theirs.Current.Revision == keysRevision)
                    keys.UnionWith(theirs.Current.Changes.Select(change => change.Key));
            }

            if (ours.Key.ToArray() is var key && !keys.Contains(key))
                yield return ForeignChange.Vanished(key);
        }
    }
}
