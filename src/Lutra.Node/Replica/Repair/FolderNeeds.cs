using Lutra.Node.Replica.Context;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Repair;

/// <summary>What must replace the damaged tables of a folder so that nothing is lost that this node has acknowledged.</summary>
/// <param name="AtLeast">The state must contain the log up to here: the rest is in this node's log.</param>
/// <param name="AllCommitted">
/// The state must contain everything that is committed now, because the folder does not tell how far the tables went.
/// </param>
/// <param name="HasWholeLog">The log has everything since the cluster began, so the tables can be built anew from it.</param>
internal sealed record FolderNeeds(LogIndex AtLeast, bool AllCommitted, bool HasWholeLog)
{
    /// <summary>The newest position that this node knows to be committed.</summary>
    public LogPosition Committed { get; private init; }

    /// <summary>Members whose state is not taken.</summary>
    public IReadOnlyList<NodeId> NotFrom { get; private init; } = [];

    /// <summary>The needs if the data differs from the majority's: the cause may be in this node's log as well, so the tables are not rebuilt from it alone.</summary>
    public FolderNeeds Replacing(DifferentData different) => this with
    {
        AtLeast = AtLeast > different.SeenAt ? AtLeast : different.SeenAt,
        Committed = different.SeenAt > Committed.Index && different.Term is { } term ? new(different.SeenAt, term) : Committed,
        HasWholeLog = false,
        NotFrom = different.Others,
    };

    /// <param name="isRestored">The node did not begin empty, so no log has everything.</param>
    /// <param name="isAlone">No other member can have sent it a state.</param>
    /// <exception cref="DamagedFileException">The log is damaged as well: only it holds what was acknowledged last.</exception>
    public static FolderNeeds Of(IFiles files, LogIdentity identity, LogOptions options, bool isRestored, bool isAlone)
    {
        LogPosition start, last;
        var durable = TableStore.DurableIn(files);
        var events = new LogEvents(_ => { }, _ => { }, _ => { }, _ => { });
        using (var log = ReplicatedLog.Open(files, new IdleScheduler(), identity, options, durable ?? LogPosition.Zero, events))
            (start, last) = (log.Start, log.Last);
        var tables = durable?.Index;
        // After a state was installed, the tables are ahead of the log until the log was reset.
        var isLogAhead = tables is { } known ? known <= last.Index : isAlone;
        return new FolderNeeds(
            tables > last.Index ? tables.Value : start.Index, AllCommitted: tables is null && !isAlone,
            HasWholeLog: start == LogPosition.Zero && !isRestored && isLogAhead)
        {
            Committed = durable is { } contained && contained.Index >= start.Index ? contained : start,
        };
    }
}
