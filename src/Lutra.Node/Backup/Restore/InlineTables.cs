using Lutra.Keyspace.Store;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;

namespace Lutra.Node.Backup.Restore;

/// <summary>Opens tables whose stages run on the caller's thread, for tools that may block.</summary>
internal sealed class InlineTables : IScheduler
{
    private readonly Queue<IStage> ready = [];
    private DiskException? failure;

    public InlineTables(IFiles files, TableOptions options, KeyspaceMergeRule rule) =>
        Tables = TableStore.Open(files, this, options, rule, new TableEvents(_ => { }, () => { }, fault => failure = fault, _ => { }));

    /// <summary>The caller disposes of them.</summary>
    public TableStore Tables { get; }

    public void Ready(IStage stage)
    {
        if (!ready.Contains(stage))
            ready.Enqueue(stage);
    }

    /// <summary>Returns when no stage has work.</summary>
    /// <exception cref="DiskException">The disk has failed or is full.</exception>
    public void RunStages()
    {
        while (ready.TryDequeue(out var stage))
        {
            while (stage.Step())
            {
                // Step does the work.
            }
        }

        // Unlike a running node, a restore does not wait for disk space.
        if ((failure ?? Tables.WriteFailure) is { } fault)
            throw fault;
    }
}
