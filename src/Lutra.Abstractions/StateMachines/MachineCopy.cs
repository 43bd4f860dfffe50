namespace Lutra.StateMachines;

/// <summary>One process's copy of a state machine: a snapshot, and the records of the log that follow it. Not thread-safe.</summary>
internal sealed class MachineCopy
{
    // What the store spends on a batch besides its records: its key, the tail, and their revisions.
    private const int BatchOverheadBytes = 256;

    private readonly StateJson json;
    private readonly int knownVersion;

    /// <param name="content">The chunks of the snapshot.</param>
    public MachineCopy(StateJson json, int knownVersion, SnapshotHead head, byte[] content)
    {
        (this.json, this.knownVersion, SnapshotPosition) = (json, knownVersion, head.Position);
        Enable(head.Version);
        State = json.LoadStored(content.AsMemory(0, head.StateBytes));
        foreach (var record in LogRecord.DecodeAll(content.AsMemory(head.StateBytes)))
            Apply(record);
        LogBytes = content.Length - head.StateBytes;
    }

    public object State { get; }

    public int Version { get; private set; }

    /// <summary>The position of the batch that last asked for a snapshot, whether or not that snapshot was stored.</summary>
    public long SnapshotPosition { get; private set; }

    /// <summary>How much the log has grown since.</summary>
    public long LogBytes { get; private set; }

    /// <summary>Whether a command was applied since.</summary>
    public bool HasChanged { get; private set; }

    /// <returns>The outcome of each record.</returns>
    /// <exception cref="StateMachineException">This code cannot apply the batch.</exception>
    public List<CommandOutcome> Apply(ReadOnlyMemory<byte> batch, long position)
    {
        var records = LogRecord.DecodeAll(batch);
        var outcomes = records.ConvertAll(Apply);
        LogBytes += batch.Length + BatchOverheadBytes;
        if (records.Exists(record => record.SnapshotAfter == SnapshotPosition))
            (SnapshotPosition, LogBytes, HasChanged) = (position, 0, false);
        return outcomes;
    }

    private CommandOutcome Apply(LogRecord record)
    {
        Enable(record.Enable);
        HasChanged |= !record.Command.IsEmpty;
        return record.Command.IsEmpty
            ? default
            : json.Apply(State, record.Command.Span, new CommandContext(DateTimeOffset.FromUnixTimeMilliseconds(record.Time), Version));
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
