using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Snapshots;

/// <summary>
/// Makes the state of another cluster the initial state of a new one. Keys, leases and the log position stay; the members do not. The
/// revision jumps ahead and everything before it is compacted, so that no revision means two things: a client that saw a later revision of
/// the old cluster gets an error instead of missing changes.
/// </summary>
public static class StateImport
{
    /// <summary>etcd's advice: more than a cluster writes between a backup and its loss.</summary>
    public const long RevisionJumpDefault = 1_000_000_000;

    /// <summary>Keeps revisions exact in JSON after many restores.</summary>
    public const long RevisionJumpMax = 1L << 48;

    /// <summary>Leaves space for further jumps.</summary>
    public const long RevisionMax = 1L << 62;

    /// <summary>Creates the tables in a folder without any; they are durable on return.</summary>
    /// <param name="keyCountMax">At least the number of entries.</param>
    /// <returns>The first revision of the new cluster.</returns>
    public static Revision Write(ISnapshotEntries entries, IFiles files, long keyCountMax, long revisionJump)
    {
        ArgumentNullException.ThrowIfNull(entries);
        ArgumentOutOfRangeException.ThrowIfNegative(revisionJump);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(revisionJump, RevisionJumpMax);
        // An empty node is at position 0, so a restored state at 0 could be mistaken for it.
        var position = entries.Header.Position.Index == LogIndex.Zero
            ? new LogPosition(LogIndex.Zero.Next, Term.Zero.Next)
            : entries.Header.Position;
        var revision = 0L;
        using var tables = TableImport.Begin(files, keyCountMax);
        while (entries.Next())
        {
            if (entries.Key.SequenceEqual(TableKeys.Configuration))
                continue;
            if (!entries.Key.SequenceEqual(TableKeys.State))
            {
                tables.Add(entries.Key, entries.Version, entries.Value.Span);
                continue;
            }
            var state = StateRecord.Read(entries.Value);
            if (state.Revision > RevisionMax)
                throw new LutraException(LutraError.InvalidArgument, $"Revision {state.Revision} is too high for the requested revision jump.");
            revision = state.Revision + revisionJump;
            var bytes = new ByteWriter();
            (state with { Revision = revision, Floor = revision }).Write(bytes);
            tables.Format = state.TableFormat;
            tables.Add(TableKeys.State, position.Index.Value, bytes.Written);
        }
        tables.Finish(position);
        return new Revision(revision);
    }
}
