namespace Lutra.Cli.Following;

/// <summary>Copies what a watch does not announce, by asking the source for it.</summary>
internal sealed class Mirrors(SourceLink link) : IDisposable
{
    public LeaseMirror Leases { get; } = new(link);

    public AccountMirror Accounts { get; } = new(link);

    public CompactionMirror Compaction { get; } = new(link);

    public void Dispose()
    {
        Leases.Dispose();
        Accounts.Dispose();
    }
}
