using Lutra.Node.Backup.Format;
using Lutra.Node.Model;
using Lutra.Node.Replica.Agreement;
using Lutra.Node.Replica.Loop;
using Lutra.Raft;

namespace Lutra.Node.Backup.Writing;

/// <summary>What the writers of a backup need from their node.</summary>
/// <param name="CatchUp">
/// Blocks until the node has applied everything that was committed before the call. Throws <see cref="LutraException"/> without a majority.
/// </param>
internal sealed record BackupContext(
    RunningReplica Replica, LutraNodeOptions Options, NodeClock Clock, Action CatchUp, Action<NodeEvent> Log, CancellationToken Stopping)
{
    public BackupOptions Backup => Options.Backup!;

    public BackupAgreement Agreement => Replica.Backup;

    public BackupRole Role => Agreement.Role;

    /// <inheritdoc cref="BackupRole.WriterTerm"/>
    public ulong? WriterTerm => Role.WriterTerm;

    /// <summary>What the node has applied, and the time just before it looked.</summary>
    public BackupPoint Applied()
    {
        var timeMillis = Clock.WallMillis;
        using var view = Replica.Keyspace.Pin();
        return new BackupPoint((long)view.Applied.Index.Value, view.Revision.Value, timeMillis) { ClearedAt = (long)view.State.ClearedAt };
    }

    /// <summary>The interval of some periodic work: a quarter of the retention, so that a short one is honoured too.</summary>
    public long IntervalMillis(TimeSpan max) => (long)Math.Min(max.TotalMilliseconds, Backup.Retention.TotalMilliseconds / 4);

    /// <summary>
    /// Entries from <paramref name="first"/> on that fit one object. Empty if the first is not here yet; null if it is gone.
    /// </summary>
    public IReadOnlyList<Entry>? ReadLog(long first, long last)
    {
        try
        {
            var upTo = new LogIndex((ulong)Math.Min(last, first + LogObject.CountMax - 1));
            var entries = Replica.Replication.Backlog.Read(new LogIndex((ulong)first), upTo, Options.Tuning.BackupObjectBytes);
            return entries.Count == 0 && (ulong)first <= Replica.Log.Start.Index.Value ? null : entries;
        }
        catch (Storage.Files.DamagedFileException)
        {
            // The log has noted it, and the segment is going to be dropped.
            return null;
        }
    }
}
