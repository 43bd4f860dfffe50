namespace Lutra.Standby;

/// <summary>Copies what a watch does not announce, by asking the source for it.</summary>
internal sealed class Mirrors(SourceLink link, SourceCluster source) : IDisposable
{
    public LeaseMirror Leases { get; } = new(link);

    public AccountMirror Accounts { get; } = new(link, source);

    public CompactionMirror Compaction { get; } = new(link);

    /// <summary>Held while the session's member computes a hash. It applies nothing meanwhile, which would prolong a freeze.</summary>
    public SemaphoreSlim HashTurn { get; } = new(1);

    public void Dispose()
    {
        HashTurn.Dispose();
        Leases.Dispose();
        Accounts.Dispose();
    }
}
