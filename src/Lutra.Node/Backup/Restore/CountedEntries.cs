using Lutra.Keyspace.Snapshots;

namespace Lutra.Node.Backup.Restore;

/// <summary>Passes entries on and reports progress from 0 to 1.</summary>
/// <param name="count">The total number of entries.</param>
internal sealed class CountedEntries(ISnapshotEntries entries, long count, Action<double> progress) : ISnapshotEntries
{
    private const int ReportEvery = 100;

    private long passed;

    public SnapshotHeader Header => entries.Header;

    public ReadOnlySpan<byte> Key => entries.Key;

    public ulong Version => entries.Version;

    public ReadOnlyMemory<byte> Value => entries.Value;

    public bool Next()
    {
        var more = entries.Next();
        if (!more || ++passed % ReportEvery == 0)
            progress(more ? (double)passed / count : 1);
        return more;
    }
}
