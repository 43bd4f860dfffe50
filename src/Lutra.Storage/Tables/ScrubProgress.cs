namespace Lutra.Storage.Tables;

/// <param name="Rounds">The number of complete rounds since the store was opened.</param>
/// <param name="ReadBytes">The number of bytes read in the current round.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ScrubProgress(long Rounds, long ReadBytes);
