using Lutra.Recipes.StateMachines.Json;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Copy;

/// <summary>One process's copy of a state machine: a snapshot, and the records of the log that follow it. Not thread-safe.</summary>
internal sealed class MachineCopy
{
    // What the store spends on a batch besides its records: its key, the tail, and their revisions.
    private const int BatchOverheadBytes = 256;

    private readonly StateJson json;
    private readonly CopyStatus status;
    private readonly int knownVersion;

    /// <param name="content">The chunks of the snapshot.</param>
    public MachineCopy(StateJson json, CopyStatus status, int knownVersion, SnapshotHead head, byte[] content)
    {
        Exceptions = new(status, head);
        (this.json, this.status, this.knownVersion, SnapshotPosition) = (json, status, knownVersion, head.Position);
        Enable(head.Version);
        State = json.Load(content.AsSpan(0, head.StateBytes));
        status.NoteDropped(json.FindDropped(content.AsSpan(0, head.StateBytes)));

        // The commands that a revert has put into this snapshot are in the state of the next one.
        foreach (var record in LogRecord.DecodeAll(content.AsMemory(head.StateBytes)))
            Apply(record, head.Position + 1);
        LogBytes = content.Length - head.StateBytes;
    }

    public object State { get; }

    public ExceptionLedger Exceptions { get; }

    public int Version { get; private set; }

    /// <summary>The position of the batch that last asked for a snapshot, whether or not that snapshot was stored.</summary>
    public long SnapshotPosition { get; private set; }

    /// <summary>How much the log has grown since.</summary>
    public long LogBytes { get; private set; }

    public LastCommands LastCommands { get; private set; }

    /// <param name="self">This process's name as a writer.</param>
    /// <exception cref="StateMachineException">This code cannot apply the batch.</exception>
    public AppliedBatch Apply(KeyValue stored, long position, string self, bool isReplayed)
    {
        var records = LogRecord.DecodeAll(stored.Value);
        var outcomes = records.ConvertAll(record => Apply(record, position));
        var batch = new AppliedBatch(Batch.WriterOf(stored), position, stored.ModRevision, records, outcomes, isReplayed);
        LogBytes += stored.Value.Length + BatchOverheadBytes;
        if (records.Exists(record => record.SnapshotAfter == SnapshotPosition))
            (SnapshotPosition, LogBytes) = (position, 0);
        if (!batch.HasCommands)
            return batch;

        if (batch.Writer == self)
            LastCommands = LastCommands with { Own = position };
        else if (batch.Rank == Rank.OlderRelease)
            LastCommands = LastCommands with { OfOlderRelease = position };
        if (isReplayed)
            LastCommands = LastCommands with { Replayed = position };
        return batch;
    }

    private CommandOutcome Apply(LogRecord record, long position)
    {
        Enable(record.Enable);
        if (record.Command.IsEmpty)
            return default;
        var outcome = ApplyTimed(record);
        LastCommands = LastCommands with { Any = position };
        if (outcome.Ignored is { } ignored)
            status.Note($"ignores the property '{ignored.Name}' of a command, because this code's {ignored.Type} lacks it.");
        return outcome;
    }

    private CommandOutcome ApplyTimed(LogRecord record)
    {
        status.ApplyBegan = Environment.TickCount64;
        try
        {
            return json.Apply(State, record.Command.Span, new(DateTimeOffset.FromUnixTimeMilliseconds(record.Time), Version));
        }
        finally
        {
            status.ApplyBegan = 0;
        }
    }

    private void Enable(int version)
    {
        if (version > knownVersion)
        {
            throw new StateMachineException(
                $"Version {version} is enabled, but this code knows only version {knownVersion}. Deploy newer code.");
        }

        Version = Math.Max(Version, version);
    }
}

/// <summary>For each kind of command, the position of the last batch that had one; 0 if none had.</summary>
/// <param name="Replayed">It was already in the log when the copy was loaded.</param>
/// <param name="OfOlderRelease">Its writer has <see cref="Rank.OlderRelease"/>.</param>
internal readonly record struct LastCommands(long Any, long Own, long Replayed, long OfOlderRelease);
