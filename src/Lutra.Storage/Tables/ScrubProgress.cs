namespace Lutra.Storage.Tables;

/// <param name="Rounds">The number of complete rounds since the store was opened.</param>
/// <param name="ReadBytes">The number of bytes read in the current round.</param>
internal readonly record struct ScrubProgress(long Rounds, long ReadBytes);
