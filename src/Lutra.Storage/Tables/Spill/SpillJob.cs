using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Maintenance;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tables.Spill;

/// <summary>Writes the next memtable of a spilled batch to a table. The manifest does not change.</summary>
internal sealed class SpillJob(SpilledBatch batch, TableBuild build, Func<ManifestTable, Table> open, TableEvents events) : TableJob
{
    public override bool IsBusy => build.IsBusy;

    public override Work Prepare() => build.Advance();

    public override Manifest Apply(Manifest manifest) => manifest;

    public override void Finish()
    {
        batch.Written(open(build.Result!));
        events.RoomAgain();
    }

    public override void Close() => build.Close();

    public override void Abandon() => build.Discard();
}
