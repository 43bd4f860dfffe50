using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// Tables from another node that become the state. Verifies each of them, because the manifest stores their checksums and key ranges, then
/// renames them into the folder of the tables.
/// </summary>
/// <param name="received">Newest first, then the blob tables.</param>
internal sealed class ReceivedTables(IFiles files, IReadOnlyList<string> received)
{
    private readonly List<TableSummary> verified = [];
    private TableVerification? verification;
    private ReadOnlyMemory<byte>? lastBlobKey;

    /// <summary>Verifies a bounded part; true once all tables are verified.</summary>
    public bool Verify()
    {
        if (verified.Count == received.Count)
            return true;
        verification ??= TableVerification.Begin(files, received[verified.Count]);
        if (verification.Advance() == Work.Unfinished)
            return false;
        var table = verification.Summary;
        if (lastBlobKey is { } last && (!verification.HasBlobs || table.SmallestKey.Span.SequenceCompareTo(last.Span) <= 0))
            throw new DamagedFileException(received[verified.Count], 0, "the table is out of order among the blob tables");
        if (verification.HasBlobs)
            lastBlobKey = table.LargestKey;
        verified.Add(table);
        Close();
        return false;
    }

    /// <summary>Their records for the manifest. The names are durable after a sync of the folder.</summary>
    public IReadOnlyList<ManifestTable> Move(Func<ulong> nextNumber)
    {
        List<ManifestTable> moved = [];
        foreach (var path in received)
        {
            var table = ManifestTable.From(nextNumber(), verified[moved.Count]);
            files.Rename(path, table.Path);
            moved.Add(table);
        }
        return moved;
    }

    public void Close()
    {
        verification?.Dispose();
        verification = null;
    }
}
