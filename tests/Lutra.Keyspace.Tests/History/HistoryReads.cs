using Lutra.Keyspace.Commands;
using Lutra.Keyspace.History;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Tests.History;

/// <summary>Runs the cursors of the history in the smallest slices.</summary>
internal static class HistoryReads
{
    public static KeyspaceFixture Stamping(TableOptions? options = null)
    {
        var fixture = new KeyspaceFixture(options);
        fixture.Do(new SetFeatureLevelCommand(KeyspaceLimits.StampsFeatureLevel));
        return fixture;
    }

    public static List<KeyChange> Changes(this KeyspaceFixture fixture, HistoryQuery query) =>
        fixture.Pages((state, page) => new HistoryCursor(query with { Page = page }, state.Revision, state.Floor));

    public static List<KeyDifference> Diff(this KeyspaceFixture fixture, DiffQuery query, string? user = null) =>
        fixture.Pages((state, page) => new DiffCursor(query with { Page = page }, state.Revision, state.Floor, user));

    public static long RevisionAt(this KeyspaceFixture fixture, long timeMillis) =>
        fixture.Run(state => new TimeSearch(DateTimeOffset.FromUnixTimeMilliseconds(timeMillis), state.Revision, state.Floor)).Result.Value;

    public static TCursor Run<TCursor>(this KeyspaceFixture fixture, Func<ReadState, TCursor> open)
        where TCursor : ResultCursor
    {
        var cursor = open(fixture.Store.BeginRead());
        while (!cursor.IsDone)
        {
            using var view = fixture.Tables.Pin();
            var budget = 2L;
            cursor.Read(view, DiscardingSink.Instance, ref budget, long.MaxValue);
        }

        return cursor;
    }

    private static List<T> Pages<T>(this KeyspaceFixture fixture, Func<ReadState, string?, PageCursor<T>> open)
    {
        var (items, next) = (new List<T>(), (string?)null);
        do
        {
            var page = fixture.Run(state => open(state, next)).ToPage();
            items.AddRange(page.Items);
            next = page.Next;
        }
        while (next is not null);
        return items;
    }
}
