namespace Lutra.Server.Compaction;

/// <summary>How much history automatic compaction keeps: either a period or a number of revisions.</summary>
internal sealed record AutoCompactionOptions
{
    public TimeSpan? Period { get; init; }

    public long Revisions { get; init; }
}
