using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Store;
using Lutra.Node.Replica.Repair;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log.Recovery;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Node.Backup.Restore;

/// <summary>
/// The states in a damaged folder on which its log can be replayed. Without its newest runs, a store is in an earlier state. That is all
/// that a copy has whose manifest was copied after a flush, and its tables before.
/// </summary>
internal sealed class SalvageBases(IFiles files)
{
    private static readonly TableOptions InMemory = new(MemtableBytes: int.MaxValue) { SpillBytes = long.MaxValue };

    private readonly Manifest manifest = ManifestFile.Salvage(files);

    /// <summary>The position of all tables together.</summary>
    public LogPosition Durable => manifest.Applied;

    /// <summary>Oldest first, beginning with the empty state.</summary>
    public List<Manifest> Find(LogSalvage log)
    {
        using var all = Open(manifest, new KeyspaceMergeRule());
        using var view = all.Pin();
        List<Manifest> bases = [Manifest.Empty];
        var isWhole = true;
        for (var run = view.Runs.Length - 1; run >= 0; run--)
        {
            // A run without a state record may have lost its first tables to a merge that is in a newer run.
            var first = view.Runs[run].Tables[0].Record;
            isWhole &= first.SmallestKey.Span.SequenceEqual(TableKeys.State);
            var older = manifest with { Tables = [.. manifest.Tables.SkipWhile(table => table.Number != first.Number)] };
            if ((run == 0 || isWhole) && IndexOf(older) is { } index)
                bases.Add(run == 0 ? manifest : older with { Applied = new LogPosition(index, log.TermAt(index) ?? Term.Zero.Next) });
            else if (run == 0 && CanRead(view, first.LargestKey.Span))
                bases.Add(manifest);
        }

        return bases;
    }

    /// <summary>Opens tables that never write to the folder.</summary>
    public TableStore Open(Manifest state, KeyspaceMergeRule rule) => TableStore.Open(
        files, new IdleScheduler(), InMemory, rule, new TableEvents(_ => { }, () => { }, _ => { }, _ => { }), state, salvages: true);

    /// <summary>Tells a table that has lost only the block of its state record from one that is lost as a whole.</summary>
    private static bool CanRead(TableView view, ReadOnlySpan<byte> key)
    {
        try
        {
            return view.TryGetVersion(key, ulong.MaxValue, out _);
        }
        catch (DamagedFileException)
        {
            return false;
        }
    }

    /// <summary>The log index of the state record; null if that is damaged.</summary>
    private LogIndex? IndexOf(Manifest state)
    {
        using var tables = Open(state, new KeyspaceMergeRule());
        using var view = tables.Pin();
        try
        {
            return view.TryGet(TableKeys.State, ulong.MaxValue, out var index, out var record)
                ? new LogIndex(StateRecord.Read(record).AwaitsJump ? index + 1 : index)
                : null;
        }
        catch (DamagedFileException)
        {
            return null;
        }
    }
}
