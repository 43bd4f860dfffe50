using Lutra.Keyspace.Store;
using Lutra.Node.Backup.Restore;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Node.Backup.Reading;

/// <summary>
/// A keyspace to which log entries are applied offline, in bounded memory. There is no clock, so no lease expires unless the log says so, and
/// no quota. Flushes and merges run on the caller's thread.
/// </summary>
internal sealed class ScratchStore : IDisposable
{
    private static readonly TableOptions Small = new(MemtableBytes: 8 * 1024 * 1024) { SpillBytes = 4 * 1024 * 1024 };

    private readonly InlineScheduler scheduler = new();
    private readonly TableStore tables;
    private DiskException? failure;

    /// <param name="files">Has the tables to begin with.</param>
    public ScratchStore(IFiles files)
    {
        var rule = new KeyspaceMergeRule();
        tables = TableStore.Open(files, scheduler, Small, rule, new TableEvents(_ => { }, () => { }, fault => failure = fault, _ => { }));
        Keyspace = KeyspaceStore.Open(tables, rule);
    }

    public KeyspaceStore Keyspace { get; }

    public void Apply(in Entry entry)
    {
        while (Keyspace.TryApply(entry, wantResult: false) is null)
            RunStages();
        while (!Keyspace.TryPublish())
            RunStages();
        Keyspace.TakeLeaseChanges();
        Keyspace.TakeAuthEvents();
        RunStages();
    }

    public void Dispose() => Keyspace.Dispose();

    private void RunStages()
    {
        scheduler.Run();
        if ((failure ?? tables.WriteFailure) is { } fault)
            throw fault;
    }
}
