using Lutra.Keyspace.Counting;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Raft;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Ranges;

/// <summary>Opens ranges on the state of a view. It outlives the view.</summary>
internal readonly struct ReadState(StateRecord state, LogPosition applied, KeyCounter counter, Func<TableView> pinNewest, KeyspaceMeasures measures)
{
    public long Revision => state.Revision;

    /// <summary>The compacted revision; -1 if nothing was compacted.</summary>
    public long Floor => state.Floor;

    public KeyspaceMeasures Measures => measures;

    /// <exception cref="LutraException">The revision is compacted or in the future.</exception>
    public DeferredKeys Open(RangeOperation range)
    {
        if (ReadableRevisions.Check(range.Revision.Value, state.Revision, state.Floor) is { } refusal)
            throw new LutraException(refusal.Error, refusal.Message);
        measures.Ranges.Add();
        if (!range.Range.From.Span.SequenceEqual("health"u8))
            measures.ReadsWithoutProbes.Add();
        var at = range.Revision.Value == 0 ? state.Revision : range.Revision.Value;

        // Without a limit the response has every key, so there is nothing else to count. A descending range needs the buckets.
        var usesCounts = !range.Range.IsSingleKey && (range.CountOnly || range.Limit > 0 || range.Descending);
        var counts = usesCounts ? new RangeCounter(counter, applied, range.Range, at, state, pinNewest) : null;
        return DeferredKeys.OfRange(state.Revision, RangeCursor.Open(range, new ReadPoint(at), counts));
    }
}
