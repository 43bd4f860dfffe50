namespace Lutra.Storage.Measures;

/// <param name="Segments">Segments in use.</param>
/// <param name="FileBytes">Their files, including zero-filled space but not the spares.</param>
/// <param name="WaitingBytes">Records that wait to be written.</param>
/// <param name="RoomBytes">Zero-filled bytes that appends can use.</param>
internal sealed record LogSizes(int Segments, long FileBytes, long WaitingBytes, long RoomBytes);

/// <param name="Tables">Sorted tables in the manifest.</param>
/// <param name="TableBytes">Their files.</param>
/// <param name="MemtableBytes">Entries that are not in a table yet.</param>
internal sealed record TableSizes(int Tables, long TableBytes, long MemtableBytes)
{
    /// <summary>The estimated size of older versions and tombstones in the tables.</summary>
    public long OldBytes { get; init; }

    /// <summary>The estimated size of all that a compaction could free: <see cref="OldBytes"/> and the index of changes.</summary>
    internal long HistoryBytes { get; init; }
}
