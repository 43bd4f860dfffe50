using Lutra.Raft;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Maintenance;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tables.Spill;

/// <summary>Adds all tables of a spilled batch to the manifest. The applier then publishes them.</summary>
internal sealed class SpillCommit(SpilledBatch batch, LogPosition applied, TableEvents events) : TableJob
{
    public override Work Prepare() => Work.Finished;

    public override Manifest Apply(Manifest manifest) =>
        manifest with { Applied = applied, Tables = [.. batch.Tables().Select(table => table.Record), .. manifest.Tables] };

    public override void Finish()
    {
        CoveragePoints.SpilledBatchCommitted.Hit();
        batch.IsDurable = true;
        events.RoomAgain();
    }

    public override void Close()
    {
        // The batch owns the files.
    }

    public override void Abandon() => Close();
}
