namespace Lutra.StateMachines;

/// <summary>One process's copy of a state machine: a snapshot, and the records of the log that follow it. Not thread-safe.</summary>
internal sealed class MachineCopy
{
    // What the store spends on a batch besides its records: its key, the tail, and their revisions.
    private const int BatchOverheadBytes = 256;

    private readonly StateJson json;
    private readonly CopyStatus status;
    private readonly int knownVersion;

    /// <param name="content">The chunks of the snapshot.</param>
    public MachineCopy(StateJson json, CopyStatus status, int knownVersion, SnapshotHead head, byte[] content, LogEvidence evidence)
    {
        Evidence = evidence;
        (this.json, this.status, this.knownVersion, SnapshotPosition) = (json, status, knownVersion, head.Position);
        Enable(head.Version);
        State = json.Load(content.AsSpan(0, head.StateBytes));
        status.NoteDropped(json.FindDropped(content.AsSpan(0, head.StateBytes)));

        // The commands that a revert has put into this snapshot are in the state of the next one.
        foreach (var record in LogRecord.DecodeAll(content.AsMemory(head.StateBytes)))
            Apply(record, head.Position + 1, isOwn: false);
        LogBytes = content.Length - head.StateBytes;
    }

    public object State { get; }

    public LogEvidence Evidence { get; }

    public int Version { get; private set; }

    /// <summary>The position of the batch that last asked for a snapshot, whether or not that snapshot was stored.</summary>
    public long SnapshotPosition { get; private set; }

    /// <summary>How much the log has grown since.</summary>
    public long LogBytes { get; private set; }

    /// <summary>The position of the last batch with a command; 0 if there was none.</summary>
    public long CommandPosition { get; private set; }

    /// <summary>The same for the commands of other processes.</summary>
    public long OthersPosition { get; private set; }

    /// <summary>The same for those of their commands of which this code has ignored some data.</summary>
    public long IgnoredPosition { get; private set; }

    /// <param name="self">This process's name as a writer.</param>
    /// <exception cref="StateMachineException">This code cannot apply the batch.</exception>
    public AppliedBatch Apply(KeyValue batch, long position, string self)
    {
        var writer = Batch.WriterOf(batch);
        var records = LogRecord.DecodeAll(batch.Value);
        var outcomes = records.ConvertAll(record => Apply(record, position, isOwn: writer == self));
        LogBytes += batch.Value.Length + BatchOverheadBytes;
        if (records.Exists(record => record.SnapshotAfter == SnapshotPosition))
            (SnapshotPosition, LogBytes) = (position, 0);
        return new(writer, position, batch.ModRevision, records, outcomes);
    }

    private CommandOutcome Apply(LogRecord record, long position, bool isOwn)
    {
        Enable(record.Enable);
        if (record.Command.IsEmpty)
            return default;
        var outcome = ApplyTimed(record);
        CommandPosition = position;
        if (!isOwn)
            (OthersPosition, IgnoredPosition) = (position, outcome.Ignored is null ? IgnoredPosition : position);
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
