using Lutra.Recipes.StateMachines.Json;

namespace Lutra.Recipes.StateMachines.Log;

/// <summary>A batch of the log, and the outcome that each of its records had in this copy.</summary>
/// <param name="Writer">The process that appended it.</param>
/// <param name="IsReplayed">Whether it was applied while the copy loaded, and not as the log grew.</param>
internal sealed record AppliedBatch(
    string Writer, long Position, Revision Revision, List<LogRecord> Records, List<CommandOutcome> Outcomes, bool IsReplayed)
{
    public bool HasCommands { get; } = Records.Exists(record => !record.Command.IsEmpty);

    /// <summary>That of its writer, when it appended the batch.</summary>
    public Rank Rank => Rank.Of(ValueOf(NoteKind.Age), HasCommands ? Revision : null);

    public bool Has(NoteKind kind) => ValueOf(kind) is not null;

    /// <returns>The value of its last note of that kind; null if it has none.</returns>
    public long? ValueOf(NoteKind kind)
    {
        for (var index = Records.Count - 1; index >= 0; index--)
        {
            if (Records[index].Note.Kind == kind)
                return Records[index].Note.Value;
        }

        return null;
    }

    /// <summary>The ids of its writer's earlier commands that threw for their callers.</summary>
    public IEnumerable<long> Reported() =>
        Has(NoteKind.Threw) ? Records.Where(record => record.Note.Kind == NoteKind.Threw).Select(record => record.Note.Value) : [];

    /// <summary>What its commands threw in this copy, by their ids.</summary>
    public IEnumerable<(long Id, Exception Thrown)> Exceptions()
    {
        for (var index = 0; index < Outcomes.Count; index++)
        {
            if (Outcomes[index].Thrown is { } thrown)
                yield return (LogNote.CommandId(Position, index), thrown);
        }
    }
}
