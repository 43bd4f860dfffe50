using Lutra.Node.Watches;

namespace Lutra.Node.Model.Options;

/// <summary>The sizes that bound the memory and the steps of watches.</summary>
internal sealed record WatchTuning
{
    /// <summary>How often Lutra's own clients learn the progress of a quiet watch, so that they resume it from a recent revision.</summary>
    public static readonly TimeSpan ResumeProgressInterval = TimeSpan.FromSeconds(10);

    /// <summary>A watch with this much in its queue gets no more until its reader has taken everything.</summary>
    public int QueueBytesMax { get; init; } = 1024 * 1024;

    /// <summary>The number of changes that one step scans, from 1. A revision with more is large: it is never in memory as a whole.</summary>
    public int StepChanges { get; init; } = 4096;

    /// <summary>The matches of a change with a watch in one step: about a millisecond. A revision with four times as many is large.</summary>
    public int StepMatches { get; init; } = 65_536;

    /// <summary>The scan of the watches that have caught up pauses for a millisecond for this many deliveries in a step.</summary>
    public int DeliveriesPerMilli { get; init; } = 64;

    /// <summary>The longest of these pauses.</summary>
    public int PauseMillisMax { get; init; } = 8;

    /// <summary>The interval of <see cref="GatheredWatches"/>; 0 if every watch begins its scan at once.</summary>
    public int GatherMillis { get; init; } = 20;

    /// <summary>The size of the events that one step reads.</summary>
    public int StepBytes { get; init; } = 128 * 1024;

    /// <summary>The size of the events in <see cref="RecentParts"/>.</summary>
    public int RecentPartsBytes { get; init; } = 2 * 1024 * 1024;

    /// <summary>A revision whose events exceed this size is large too. The default fits the largest put with its previous value.</summary>
    public int RevisionBytesMax { get; init; } = 4 * 1024 * 1024;
}
