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

    private readonly InlineTables inline;

    /// <param name="files">Has the tables to begin with.</param>
    public ScratchStore(IFiles files)
    {
        var rule = new KeyspaceMergeRule();
        inline = new InlineTables(files, Small, rule);
        Keyspace = KeyspaceStore.Open(inline.Tables, rule);
    }

    public KeyspaceStore Keyspace { get; }

    public void Apply(in Entry entry)
    {
        while (Keyspace.TryApply(entry, wantResult: false) is null)
            inline.RunStages();
        while (!Keyspace.TryPublish())
            inline.RunStages();
        Keyspace.TakeLeaseChanges();
        Keyspace.TakeAuthEvents();
        inline.RunStages();
    }

    public void Dispose() => Keyspace.Dispose();
}
