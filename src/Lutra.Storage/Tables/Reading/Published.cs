using Lutra.Raft;
using Lutra.Storage.Tables.Skipping;

namespace Lutra.Storage.Tables.Reading;

/// <summary>The state that new readers see; replaced as a whole by one write.</summary>
/// <param name="Visible">The number of visible puts in the active memtable.</param>
/// <param name="Sequence">The <see cref="GapIndex.Sequence"/> of the state.</param>
internal sealed record Published(TableVersion TableVersion, uint Visible, LogPosition Applied, long Sequence);
