using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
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
internal static class StateImport
{
    /// <summary>Keeps revisions exact in JSON after many restores.</summary>
    public const long RevisionJumpMax = 1L << 48;

    /// <summary>Leaves space for further jumps.</summary>
    public const long RevisionMax = RevisionClock.RevisionMax;

    /// <param name="jump">Null: the revision follows the <see cref="RevisionClock"/> when the new cluster is created.</param>
    /// <returns>The revision of the tables.</returns>
    internal static Revision Write(ISnapshotEntries entries, IFiles files, long keyCountMax, long? jump)
    {
        var revisionJump = jump ?? 0;
        ArgumentNullException.ThrowIfNull(entries);
        ArgumentOutOfRangeException.ThrowIfNegative(revisionJump);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(revisionJump, RevisionJumpMax);
        // An empty node is at position 0, so a restored state at 0 could be mistaken for it.
        var position = entries.Header.Position.Index == LogIndex.Zero
            ? new LogPosition(LogIndex.Zero.Next, Term.Zero.Next)
            : entries.Header.Position;
        var revision = 0L;
        using var tables = TableImport.Begin(files, keyCountMax, new TableOptions(), new KeyspaceMergeRule());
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
            (state.Restored(jumps: jump != 0) with { Revision = revision, Floor = revision, AwaitsJump = jump is null }).Write(bytes);
            tables.Add(TableKeys.State, StateVersion(position.Index.Value, jump is null), bytes.Written);
        }
        tables.Finish(position);
        return new Revision(revision);
    }

    /// <summary>A state that awaits its jump leaves the version of its log index to the state after the jump.</summary>
    internal static ulong StateVersion(ulong index, bool awaitsJump) => awaitsJump ? index - 1 : index;
}
