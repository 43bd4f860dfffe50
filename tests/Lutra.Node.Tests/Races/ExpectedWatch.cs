namespace Lutra.Node.Tests.Races;

/// <summary>Compares all that one watch reports with a <see cref="WriteScript"/>.</summary>
/// <param name="first">The first revision that the watch must deliver.</param>
/// <param name="compacted">The revision up to which the store may have been compacted by now.</param>
internal sealed class ExpectedWatch(WriteScript script, WatchOperation watch, long first, Func<long> compacted)
{
    // Those of a revision that comes in parts.
    private readonly List<WatchEvent> events = [];

    /// <summary>The watch has reported that it has delivered everything before this revision.</summary>
    public long Next { get; private set; } = first;

    public void Took(WatchBatch batch)
    {
        events.AddRange(batch.Events);
        Assert.True(!batch.IsPartial || watch.AllowPartialRevisions, $"{watch} got a part of a revision.");
        if (!batch.IsPartial)
            Reached(batch.Revision);
    }

    public void Reached(Revision revision)
    {
        var changes = script.ChangesOf(watch, Next, revision.Value).ToArray();
        Assert.True(changes.Length == events.Count, $"From {Next} to {revision}, {watch} got {events.Count} of {changes.Length} events.");
        foreach (var (change, told) in changes.Zip(events))
        {
            Assert.Equal(change.Revision, told.Current.ModRevision);
            Assert.Equal(change.Key.Span, told.Current.Key.Span);
            Assert.Equal(WriteScript.TextOf(change.Current), WriteScript.TextOf(told.IsDelete ? null : told.Current));
            var isCompacted = told.Previous is null && change.Revision.Value <= compacted();
            var previous = watch.ReturnPrevious && !isCompacted ? change.Previous : null;
            Assert.Equal(WriteScript.TextOf(previous), WriteScript.TextOf(told.Previous));
        }

        events.Clear();
        Next = Math.Max(Next, revision.Value + 1);
    }
}
