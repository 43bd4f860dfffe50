using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup.Writing.Plans;

/// <summary>How far the log in the destination reaches, as far as this node knows.</summary>
internal sealed record ShippedLog
{
    public TimelineName? Timeline { get; init; }

    /// <summary>The object that ends last; null: none is known.</summary>
    public LogObject? Head { get; init; }

    /// <summary>It has all that was applied at this time of the node's monotonic clock.</summary>
    public long CompleteAtMillis { get; init; } = long.MinValue;

    /// <summary>The last term in which this node has taken over.</summary>
    public ulong Term { get; init; }

    /// <summary>How often it has, also after failures. Until then, anything may have happened to the timeline.</summary>
    public int Takeovers { get; init; }

    /// <summary>The last takeover wrote a start marker, so the log needs a new base copy.</summary>
    public bool HasBegunAnew { get; init; }

    /// <summary>The <see cref="LogObject.Cost"/> of all that this node has uploaded.</summary>
    public long Cost { get; init; }
}
