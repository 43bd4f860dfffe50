namespace Lutra.StateMachines;

/// <summary>Derives a copy's <see cref="Standing"/> from the batches since the last snapshot. Only the follower's loop calls it.</summary>
/// <param name="self">This process's name as a writer.</param>
/// <param name="headPosition">The position of the snapshot that the copy has loaded.</param>
internal sealed class LogEvidence(string self, OwnExceptions own, long headPosition)
{
    private readonly WriterWeights weights = new();
    private readonly ExceptionLedger exceptions = new();

    // For each writer, the id of the last exception that it has reported. It repeats those notes until it has seen them in the log.
    private readonly Dictionary<string, long> reported = [];

    // The other writers that have said that they are in doubt while this copy was running.
    private readonly Dictionary<string, WriterDoubt> doubters = [];

    // Each is the last position at which the property of Standing with that name was seen. It holds until the head passes it.
    private long replayed;
    private long missedException;
    private long olderWriter;
    private long thrownForOlderWriter;

    // Until here, the commands of a writer that was in doubt were not compared.
    private long uncompared;
    private long invitedAt;
    private bool isInvitedByHeavier;

    private bool IsContested => doubters.Any(doubter => Contests(doubter.Key, doubter.Value));

    public Standing Weigh() => new()
    {
        Weight = weights.Of(self),
        IsMainWriter = weights.Of(self) == weights.Max,
        IsContested = IsContested,
        HasReplayed = replayed > headPosition,
        HasMissedException = missedException > headPosition,
        HasOlderWriter = olderWriter > headPosition,
        HasThrownForOlderWriter = thrownForOlderWriter > headPosition,
        Suspect = exceptions.Suspect,
        InvitedAt = invitedAt,
    };

    public void Add(AppliedBatch batch)
    {
        doubters.Remove(batch.Writer);
        foreach (var note in batch.Notes)
            Read(note, batch);

        // Otherwise one canary could get another to replace the results of the writer that they have put in doubt.
        if (!isInvitedByHeavier && IsContested)
            invitedAt = 0;
        if (batch.Commands == 0)
            return;
        weights.Add(batch.Writer, batch.Position, batch.Commands);
        if (batch.IsReplayed)
            replayed = batch.Position;

        var thrown = batch.Exceptions.ToDictionary();
        if (batch.Writer == self)
            RemoveOwn(thrown, batch.Position);
        if (!batch.Notes.Any(note => note.Kind == NoteKind.ReportedThrough))
        {
            olderWriter = batch.Position;
            if (thrown.Count > 0)
                thrownForOlderWriter = batch.Position;
        }
        else if (batch.Notes.Contains(new(NoteKind.InDoubt, (long)WriterDoubt.Refuted)))
        {
            // Such a writer may have sold a seat twice, which correct code refuses.
            uncompared = batch.Position;
        }
        else if (thrown.Count > 0)
        {
            exceptions.Add(batch, thrown);
        }
    }

    /// <summary>Forgets the batches that a new snapshot contains.</summary>
    public void Trim(long position)
    {
        headPosition = position;
        weights.Trim(position);
        exceptions.Trim(position);
        doubters.Clear();
        foreach (var (writer, _) in reported.Where(last => LogNote.PositionOf(last.Value) <= position))
            reported.Remove(writer);
    }

    // A copy without commands cannot have caused a refuted exception, so the writer that has one does not hold it back.
    private bool Contests(string writer, WriterDoubt doubt) =>
        weights.Of(writer) > Standing.FarMore * weights.Of(self) && (weights.Of(self) > 0 || doubt == WriterDoubt.Unconfirmed);

    // This process knows what its callers got before the log does.
    private void RemoveOwn(Dictionary<long, Exception> thrown, long position)
    {
        foreach (var (id, exception) in thrown.Where(command => own.Contains(command.Key)))
        {
            thrown.Remove(id);
            exceptions.AddOwn(exception);
            weights.CountAsException(position);
        }
    }

    private void Read(LogNote note, AppliedBatch batch)
    {
        switch (note.Kind)
        {
            case NoteKind.Threw when note.Value > reported.GetValueOrDefault(batch.Writer):
                reported[batch.Writer] = note.Value;
                Compare(note.Value, batch.Writer);
                break;
            case NoteKind.ReportedThrough:
                exceptions.Settle(batch.Writer, note.Value);
                break;
            case NoteKind.Invitation when batch.Writer != self && weights.Of(self) > note.Value:
                invitedAt = batch.Position;
                isInvitedByHeavier = weights.Of(batch.Writer) > Standing.FarMore * weights.Of(self);
                break;
            case NoteKind.InDoubt when batch.Writer != self && !batch.IsReplayed:
                doubters[batch.Writer] = (WriterDoubt)note.Value;
                break;
        }
    }

    private void Compare(long commandId, string writer)
    {
        var position = LogNote.PositionOf(commandId);
        var isConfirmed = exceptions.TryConfirm(commandId);
        if (!isConfirmed && writer == self)
            return;
        weights.CountAsException(position);
        if (!isConfirmed && position > uncompared)
            missedException = Math.Max(missedException, position);
    }
}
