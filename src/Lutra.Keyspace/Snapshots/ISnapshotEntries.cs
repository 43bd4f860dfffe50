namespace Lutra.Keyspace.Snapshots;

/// <summary>
/// A state of the keyspace as sorted table entries: the state record first, then the newest version of each key. No history and no deleted
/// keys. Read from a running store or from a file.
/// </summary>
internal interface ISnapshotEntries
{
    SnapshotHeader Header { get; }

    /// <summary>Moves to the next entry; false after the last one.</summary>
    bool Next();

    /// <summary>The table key; valid, like the other properties, until the next call.</summary>
    ReadOnlySpan<byte> Key { get; }

    ulong Version { get; }

    ReadOnlyMemory<byte> Value { get; }
}
