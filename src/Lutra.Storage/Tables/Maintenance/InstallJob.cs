using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>Makes received tables the whole state. The old state is valid until the manifest edit is durable.</summary>
/// <param name="received">Newest first.</param>
internal sealed class InstallJob(
    IFiles files, IReadOnlyList<string> received, LogPosition applied, Action installed,
    Func<ulong> nextNumber, Func<ManifestTable, Table> open, CurrentTableVersion current, TableEvents events) : TableJob
{
    private readonly ReceivedTables incoming = new(files, received);
    private IReadOnlyList<ManifestTable> moved = [];

    public override Work Prepare()
    {
        if (!incoming.Verify())
            return Work.Unfinished;
        moved = incoming.Move(nextNumber);
        return Work.Finished;
    }

    public override Manifest Apply(Manifest manifest) => manifest with { Applied = applied, Tables = moved };

    public override void Finish()
    {
        CoveragePoints.StateInstalled.Hit();
        foreach (var old in current.Latest.TableVersion.Tables)
            old.IsObsolete = true;
        var tables = moved.Select(open).ToArray();
        var hasRoomAgain = current.ReplaceAll(tables, applied);
        foreach (var table in tables)
            table.Release();
        installed();
        if (hasRoomAgain)
            events.RoomAgain();
    }

    public override void Close() => incoming.Close();

    /// <summary>Leaves the received files. Tables that were already renamed are deleted when the store opens the next time.</summary>
    public override void Abandon() => Close();
}
