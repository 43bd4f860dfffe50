using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Memory;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>Writes the oldest waiting memtable to a table. <paramref name="build"/> is null if the memtable is empty.</summary>
/// <param name="blobs">Writes its large values first; null if it has none.</param>
internal sealed class FlushJob(
    Memtable memtable, TableBuild? build, TableBuild? blobs, Func<ManifestTable, Table> open, CurrentTableVersion current,
    TableEvents events) : TableJob
{
    /// <summary>The store was cleared, so its tables take the place of all others.</summary>
    public bool ReplacesAll => memtable.HidesOlder;

    public override bool IsBusy => build is { IsBusy: true } || blobs is { IsBusy: true };

    /// <summary>The size of its tables, once they are prepared.</summary>
    public long LengthBytes => (build?.Result?.LengthBytes ?? 0) + (blobs?.Result?.LengthBytes ?? 0);

    public override Work Prepare()
    {
        if (blobs?.Advance() == Work.Unfinished || build?.Advance() == Work.Unfinished)
            return Work.Unfinished;
        return Work.Finished;
    }

    public override Manifest Apply(Manifest manifest)
    {
        // A requested flush, and nothing has changed since the last one.
        if (build is null && memtable.Applied == manifest.Applied)
        {
            CoveragePoints.EmptyMemtableFlushed.Hit();
            return manifest;
        }
        var older = ReplacesAll ? [] : manifest.Tables;
        var tables = build?.Result is { } table ? [table, .. older] : older;
        tables = blobs?.Result is { } blobTable ? [.. tables, blobTable] : tables;
        return manifest with { Applied = memtable.Applied, Tables = tables };
    }

    public override void Finish()
    {
        var table = build?.Result is { } record ? open(record) : null;
        var blobTable = blobs?.Result is { } blobRecord ? open(blobRecord) : null;
        foreach (var old in ReplacesAll ? current.Latest.TableVersion.Tables : [])
            old.IsObsolete = true;
        var hasRoomAgain = current.ReplaceFlushed(memtable, table, blobTable);
        table?.Release();
        blobTable?.Release();
        events.Flushed(memtable.Applied);
        if (hasRoomAgain)
            events.RoomAgain();
    }

    public override void Close()
    {
        blobs?.Close();
        build?.Close();
    }

    public override void Abandon()
    {
        blobs?.Discard();
        build?.Discard();
    }
}
