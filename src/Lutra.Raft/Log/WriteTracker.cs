using Lutra.Raft.Coverage;

namespace Lutra.Raft.Log;

/// <summary>
/// Tracks which entries were submitted to the disk and which are durable. A completion names the last position of a write. It counts only
/// if no later write has overwritten those entries. The position alone does not show that, because a later leader may append the replaced
/// entry again (pitfall L10).
/// </summary>
internal sealed class WriteTracker(LogIndex durable)
{
    private readonly List<Write> inFlight = [];

    // Only this many of the oldest writes can be overwritten. A slow disk has thousands in flight.
    private int suspects;

    /// <summary>The last index that is durable and not being replaced.</summary>
    public LogIndex Durable { get; private set; } = durable;

    /// <summary>The last submitted index.</summary>
    public LogIndex Submitted { get; private set; } = durable;

    /// <summary>
    /// False while an overwritten write in flight ends with a position that <paramref name="terms"/> contains again. Its completion could
    /// not be distinguished from that of the new entry.
    /// </summary>
    public bool MaySubmit(TermHistory terms)
    {
        for (var i = 0; i < suspects; i++)
        {
            if (inFlight[i].Overwritten && terms.Holds(inFlight[i].Last))
            {
                CoveragePoints.WriteDelayedByOverwritten.Hit();
                return false;
            }
        }

        return true;
    }

    public void Submit(LogPosition last)
    {
        Invariant.Holds(last.Index > Submitted, "A write holds at least one new entry.");
        inFlight.Add(new Write(last, Overwritten: false));
        Submitted = last.Index;
    }

    /// <summary>The entries from <paramref name="first"/> on were replaced since they were submitted.</summary>
    public void Overwrite(LogIndex first)
    {
        for (var i = 0; i < inFlight.Count; i++)
        {
            if (inFlight[i].Last.Index >= first)
            {
                CoveragePoints.WriteInFlightOverwritten.Hit();
                inFlight[i] = inFlight[i] with { Overwritten = true };
            }
        }

        suspects = inFlight.Count;
        Durable = Min(Durable, first.Previous);
        Submitted = Min(Submitted, first.Previous);
    }

    /// <summary>
    /// The disk has everything submitted up to the write that ended with <paramref name="upTo"/>. Returns whether more is durable than
    /// before.
    /// </summary>
    public bool Complete(LogPosition upTo, TermHistory terms)
    {
        var done = -1;
        var counts = true;
        for (var i = 0; i < inFlight.Count && done < 0; i++)
        {
            counts &= !inFlight[i].Overwritten;
            if (inFlight[i].Last == upTo)
            {
                done = i;
                counts = !inFlight[i].Overwritten;
            }
        }

        inFlight.RemoveRange(0, done + 1);
        suspects = Math.Max(0, suspects - (done + 1));
        CoveragePoints.OverwrittenWriteCompleted.HitIf(!counts);
        if (!counts || upTo.Index > Submitted || upTo.Index <= Durable || !terms.Holds(upTo))
            return false;
        Durable = upTo.Index;
        return true;
    }

    /// <summary>A durable state has everything up to <paramref name="index"/>, and the log continues after it.</summary>
    public void Raise(LogIndex index)
    {
        if (Durable < index)
            Durable = index;
        if (Submitted < index)
            Submitted = index;
    }

    private static LogIndex Min(LogIndex left, LogIndex right) => left < right ? left : right;

    private readonly record struct Write(LogPosition Last, bool Overwritten);
}
