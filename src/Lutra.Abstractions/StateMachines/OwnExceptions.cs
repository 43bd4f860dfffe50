namespace Lutra.StateMachines;

/// <summary>
/// The commands of this process that threw for their callers, until the log has a note of each. It outlives a reload of the copy, which
/// may apply the same commands with other outcomes. The follower adds and removes; any thread may read.
/// </summary>
internal sealed class OwnExceptions
{
    private readonly SortedSet<long> unreported = [];
    private Revision appliedRevision;
    private long appliedPosition;

    /// <summary>The id of the oldest; 0 if there is none.</summary>
    public long Oldest
    {
        get
        {
            lock (unreported)
                return unreported.Min;
        }
    }

    public bool Contains(long commandId)
    {
        lock (unreported)
            return unreported.Contains(commandId);
    }

    /// <summary>Takes a batch of this process. Only its first application counts, because that gives the callers their outcomes.</summary>
    public void Add(AppliedBatch batch)
    {
        lock (unreported)
        {
            unreported.ExceptWith(batch.Notes.Where(note => note.Kind == NoteKind.Threw).Select(note => note.Value));
            if (batch.IsReplayed && batch.Revision <= appliedRevision)
                return;
            appliedRevision = batch.Revision;
            appliedPosition = batch.Position;
            unreported.UnionWith(batch.Exceptions.Select(thrown => thrown.Key));
        }
    }

    /// <summary>The notes for this process's next batch.</summary>
    public List<LogNote> Report(int exceptionsMax)
    {
        lock (unreported)
        {
            List<LogNote> notes = [.. unreported.Take(exceptionsMax).Select(id => new LogNote(NoteKind.Threw, id))];
            var isComplete = notes.Count == unreported.Count;
            notes.Add(new(NoteKind.ReportedThrough, isComplete ? appliedPosition : 0));
            return notes;
        }
    }
}
