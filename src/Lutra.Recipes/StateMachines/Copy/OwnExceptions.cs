using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Copy;

/// <summary>
/// The commands of this process that threw for their callers, until the log has a note of each. It outlives a reload of the copy, which
/// may apply the same commands with other outcomes. The follower adds and removes; any thread may read.
/// </summary>
internal sealed class OwnExceptions
{
    private readonly SortedSet<long> unreported = [];
    private Revision appliedRevision;
    private long appliedPosition;

    public bool HasUnreported
    {
        get
        {
            lock (unreported)
                return unreported.Count > 0;
        }
    }

    /// <summary>Takes a batch of this process. Only its first application counts, because that gives the callers their outcomes.</summary>
    public void Add(AppliedBatch batch)
    {
        lock (unreported)
        {
            foreach (var id in batch.Reported())
                unreported.Remove(id);
            if (batch.IsReplayed && batch.Revision <= appliedRevision)
                return;
            appliedRevision = batch.Revision;
            appliedPosition = batch.Position;
            foreach (var (id, _) in batch.Exceptions())
                unreported.Add(id);
        }
    }

    /// <summary>The notes for this process's next batch.</summary>
    public List<LogNote> Report(int exceptionsMax)
    {
        lock (unreported)
        {
            List<LogNote> notes = [];
            if (unreported.Count > 0)
                notes.AddRange(unreported.Take(exceptionsMax).Select(id => new LogNote(NoteKind.Threw, id)));
            var isComplete = notes.Count == unreported.Count;
            notes.Add(new(NoteKind.ReportedThrough, isComplete ? appliedPosition : 0));
            return notes;
        }
    }
}
