using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Store;
using Lutra.Node.Model;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log;

namespace Lutra.Node.Replica.Context;

/// <summary>Combines the log and the tables at the start of the node.</summary>
internal static class LogRecovery
{
    private const int ReadBytes = 4 * 1024 * 1024;

    public static Recovered Recover(ReplicatedLog log, KeyspaceStore keyspace)
    {
        var applied = keyspace.Applied;

        // A term is durable before its first entry, so the hard state file has lost a write, and perhaps a vote.
        if (log.Last.Index > log.Start.Index && log.Last.Term > log.HardState.Term)
        {
            throw new DamagedFileException(
                log.HardStatePath, 0, $"the stored term is {log.HardState.Term}, but the log has entries of term {log.Last.Term}: the disk lost a write");
        }

        // What lies between them is committed: nothing may be dropped to close the gap.
        if (applied.Index < log.Start.Index)
            throw new DamagedFileException("tables/manifest", 0,
                $"entries are missing: the tables end at {applied}, but the log starts after {log.Start}");

        // The node died after installing a state and before resetting the log, whose entries are older or conflict.
        if (applied.Index > LogIndex.Zero && !Holds(log, applied))
        {
            CoveragePoints.DiedBetweenInstallAndLog.Hit();
            log.Reset(applied);
        }

        var tail = new List<Entry>();
        for (var next = applied.Index.Next; next <= log.Last.Index;)
        {
            var read = log.Read(next, log.Last.Index, ReadBytes);
            if (read.Count == 0 || read[0].Index != next)
                throw new DamagedFileException("log", 0, $"entry {next} is missing, although the log ends at {log.Last}");
            tail.AddRange(read);
            next = read[^1].Index.Next;
        }

        var runs = log.TermRuns().Where(run => run.First <= applied.Index).ToArray();
        // A restored or just installed state may have a term that the log has not seen. Nothing was promised in that term yet, and the
        // tables make it durable.
        var hardState = log.HardState.Term < applied.Term ? new HardState(applied.Term, null) : log.HardState;
        return new Recovered(hardState, applied, keyspace.Configuration, log.Start, runs, tail);
    }

    /// <summary>Whether every cluster has such an entry, even an unused one.</summary>
    public static bool IsInternal(Entry entry) => entry.Kind switch
    {
        EntryKind.Empty => true,
        EntryKind.Command => CommandCodec.Decode(entry.Payload).Command is SetFeatureLevelCommand,
        _ => false,
    };

    /// <summary>The last entry that changes users or roles or signs somebody out; 0: none.</summary>
    public static LogIndex LastAuthEntry(IReadOnlyList<Entry> tail)
    {
        for (var at = tail.Count - 1; at >= 0; at--)
        {
            if (tail[at] is { Kind: EntryKind.Command } entry && CommandCodec.IsAuthCommand(entry.Payload.Span)
                && CommandCodec.Decode(entry.Payload).Command is not GrantTokenCommand { Notice: null or { Ends: false } })
                return entry.Index;
        }

        return LogIndex.Zero;
    }

    /// <summary>Whether the log contains this position or starts right after it.</summary>
    public static bool Holds(ReplicatedLog log, LogPosition position)
    {
        if (log.Start == position)
            return true;
        if (position.Index <= log.Start.Index || position.Index > log.Last.Index)
            return false;
        var term = Term.Zero;
        foreach (var run in log.TermRuns())
        {
            if (run.First > position.Index)
                break;
            term = run.Term;
        }

        return term == position.Term;
    }
}
