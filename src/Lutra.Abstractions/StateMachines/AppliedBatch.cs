namespace Lutra.StateMachines;

/// <summary>A batch of the log, and the outcome that each of its records had in this copy.</summary>
/// <param name="Writer">The process that appended it.</param>
internal sealed record AppliedBatch(string Writer, long Position, Revision Revision, List<LogRecord> Records, List<CommandOutcome> Outcomes)
{
    /// <summary>Whether it was applied while the copy loaded, and not as the log grew.</summary>
    public bool IsReplayed { get; init; }

    public int Commands { get; } = Records.Count(record => !record.Command.IsEmpty);

    public IEnumerable<LogNote> Notes => Records.Select(record => record.Note).Where(note => note.Kind != NoteKind.None);

    /// <summary>What its commands threw, by their ids.</summary>
    public IEnumerable<KeyValuePair<long, Exception>> Exceptions
    {
        get
        {
            for (var index = 0; index < Outcomes.Count; index++)
            {
                if (Outcomes[index].Thrown is { } thrown)
                    yield return new(LogNote.CommandId(Position, index), thrown);
            }
        }
    }
}
