namespace Lutra.StateMachines;

/// <summary>
/// Derives a copy's <see cref="Standing"/> from the batches since the last snapshot: it counts each writer's commands, and compares the
/// exceptions of this copy with those that the writers report. Only the follower's loop calls this class.
/// </summary>
/// <param name="self">This process's name as a writer.</param>
/// <param name="headPosition">The position of the snapshot that the copy has loaded.</param>
internal sealed class LogEvidence(string self, OwnExceptions own, long headPosition)
{
    private readonly Dictionary<string, Writer> writers = [];

    // Both are in the order of the log, and begin after the snapshot. A batch is unsettled until its writer has reported on it.
    private readonly Queue<(long Position, Writer Writer, int Commands)> counted = [];
    private readonly List<Unsettled> unsettled = [];

    private long commandsMax;
    private long invitedAt;
    private long olderWriterPosition;

    // The last command that threw for its caller but not here, and the last that threw here but not for its caller.
    private long missedPosition;
    private SuspectException? refuted;

    private long OwnCommands => writers.GetValueOrDefault(self)?.Commands ?? 0;

    /// <param name="isKnownToDiffer">Whether something other than an exception shows that the copy differs.</param>
    public Standing Weigh(bool isKnownToDiffer) => new()
    {
        OwnCommands = OwnCommands,
        IsMainWriter = OwnCommands == commandsMax,
        HasOlderWriter = olderWriterPosition > headPosition,
        IsKnownToDiffer = isKnownToDiffer || missedPosition > headPosition,
        Suspect = refuted ?? unsettled.FirstOrDefault()?.Suspect,
        InvitedAt = invitedAt,
    };

    public void Add(AppliedBatch batch)
    {
        if (!writers.TryGetValue(batch.Writer, out var writer))
            writers.Add(batch.Writer, writer = new() { IsSelf = batch.Writer == self });
        var reportsExceptions = false;
        foreach (var note in batch.Notes)
        {
            reportsExceptions |= note.Kind == NoteKind.ReportedThrough;
            Read(note, writer, batch.Position);
        }

        var commands = batch.Commands;
        if (commands == 0)
            return;
        counted.Enqueue((batch.Position, writer, commands));
        writer.Commands += commands;
        commandsMax = Math.Max(commandsMax, writer.Commands);

        if (!reportsExceptions)
            olderWriterPosition = batch.Position;
        else if (batch.Exceptions.Where(thrown => !own.Contains(thrown.Key)).ToDictionary() is { Count: > 0 } exceptions)
            unsettled.Add(new(writer, batch.Position, batch.Revision, exceptions));
    }

    /// <summary>Forgets the batches that a new snapshot contains.</summary>
    public void Trim(long position)
    {
        headPosition = position;
        while (counted.TryPeek(out var batch) && batch.Position <= position)
            batch.Writer.Commands -= counted.Dequeue().Commands;
        foreach (var (name, _) in writers.Where(writer => writer.Value.Commands == 0))
            writers.Remove(name);
        commandsMax = writers.Values.Select(writer => writer.Commands).DefaultIfEmpty().Max();
        unsettled.RemoveAll(batch => batch.Position <= position);
        if (refuted?.Position <= position)
            refuted = null;
    }

    private void Read(LogNote note, Writer writer, long position)
    {
        switch (note.Kind)
        {
            // A writer repeats these notes until it has seen them in the log.
            case NoteKind.Threw when note.Value > writer.LastReported:
                writer.LastReported = note.Value;
                if (!TryConfirm(note.Value) && !writer.IsSelf)
                    missedPosition = Math.Max(missedPosition, LogNote.PositionOf(note.Value));
                break;
            case NoteKind.ReportedThrough:
                Settle(writer, note.Value);
                break;
            case NoteKind.Invitation when !writer.IsSelf && OwnCommands > note.Value:
                invitedAt = position;
                break;
        }
    }

    private bool TryConfirm(long commandId)
    {
        var batch = unsettled.Find(batch => batch.Position == LogNote.PositionOf(commandId));
        if (batch is null || !batch.Exceptions.Remove(commandId))
            return false;
        if (batch.Exceptions.Count == 0)
            unsettled.Remove(batch);
        return true;
    }

    private void Settle(Writer writer, long through)
    {
        foreach (var batch in unsettled.FindAll(batch => batch.Writer == writer && batch.Position <= through))
        {
            unsettled.Remove(batch);
            if (refuted is null || refuted.Position < batch.Position)
                refuted = batch.Suspect with { IsRefuted = true };
        }
    }

    private sealed class Writer
    {
        public bool IsSelf { get; init; }

        public long Commands { get; set; }

        /// <summary>The id of its last command that is known to have thrown.</summary>
        public long LastReported { get; set; }
    }

    /// <param name="Exceptions">Those that the writer has not confirmed; never empty.</param>
    private sealed record Unsettled(Writer Writer, long Position, Revision Revision, Dictionary<long, Exception> Exceptions)
    {
        public SuspectException Suspect => new(Position, Revision, Exceptions.Values.First());
    }
}
