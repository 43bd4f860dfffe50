using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Tests.History;

/// <summary>Random writes, compactions, merges and restarts, against a list of what happened.</summary>
public sealed class HistoryModelTests
{
    private static readonly string[] Keys = ["a", "b/1", "b/2", "b/3", "b/4", "c"];
    private static readonly KeyRange[] Ranges = [KeyRange.All, KeyRange.Prefix(Text.Bytes("b/")), Text.Key("b/2"), Text.Key("c"), Text.Key("none")];

    private readonly List<Change> changes = [];
    private readonly List<SortedDictionary<string, string>> states = [new(StringComparer.Ordinal), new(StringComparer.Ordinal)];

    public static TheoryData<int> Rounds => [.. Enumerable.Range(1, Tier.Pick(12, full: 2000))];

    [Theory]
    [MemberData(nameof(Rounds))]
    public void Changes_differences_and_times_agree_with_what_happened(int round)
    {
        var seed = Seeded.Seed(round);
        var random = new Random(seed);
        using var fixture = HistoryReads.Stamping(seed % 2 == 0 ? KeyspaceFixture.Small : KeyspaceFixture.Spilling);
        for (var step = 0; step < 150; step++)
        {
            var (floor, current) = (fixture.Store.CompactRevision.Value, fixture.Store.Revision.Value);
            switch (random.Next(20))
            {
                case 0: fixture.Flush(); break;
                case 1: fixture.Restart(powerCut: random); break;
                case 2: fixture.Compact(random.NextInt64(floor, ((floor + current) / 2) + 1)); break;
                case 3 or 4: fixture.TimeMillis += random.Next(1, 50); break;
                case 5 or 6 or 7: Compare(fixture, random, Math.Max(floor, 1), current); break;
                default: Write(fixture, random); break;
            }
        }

        using var follower = new KeyspaceFixture(seed: 2);
        follower.Follow(fixture, () => random.Next(3) == 0);
        Assert.Equal(fixture.Hash(), follower.Hash());
    }

    private void Write(KeyspaceFixture fixture, Random random)
    {
        var (before, user) = (states[^1], random.Next(3) == 0 ? "alice" : null);
        var (key, value) = (Keys[random.Next(Keys.Length)], $"{random.Next(3)}");
        (Operation operation, string[] changed) = random.Next(8) switch
        {
            0 => (new DeleteOperation(Ranges[1]), before.Keys.Where(name => name[0] == 'b').ToArray()),
            1 => (Text.Delete(key), before.ContainsKey(key) ? [key] : []),
            _ => ((Operation)Text.Put(key, value), new[] { key }),
        };
        Assert.Null(fixture.DoAs(user is null ? Caller.Nobody : Caller.User(user, 1), new WriteCommand(operation)).Refusal);
        if (changed.Length == 0)
            return;
        var after = new SortedDictionary<string, string>(before, StringComparer.Ordinal);
        foreach (var name in changed)
        {
            after.Remove(name);
            if (operation is PutOperation)
                after.Add(name, value);
            changes.Add(new Change(states.Count, name, after.GetValueOrDefault(name), before.GetValueOrDefault(name), fixture.TimeMillis, user));
        }

        states.Add(after);
    }

    private void Compare(KeyspaceFixture fixture, Random random, long oldest, long current)
    {
        var range = Ranges[random.Next(Ranges.Length)];
        var (from, to) = ((int)random.NextInt64(oldest, current + 1), (int)random.NextInt64(oldest, current + 1));
        var query = new HistoryQuery(range) { From = new Revision(from), To = new Revision(to), PageSize = random.Next(4) };
        Change[] expected =
        [
            .. changes.Where(change => change.Revision >= from && change.Revision <= to && range.Contains(Text.Bytes(change.Key).Span))
                .Select(change => change.Revision == oldest ? change with { Previous = null } : change),
        ];
        Assert.Equal(expected, fixture.Changes(query).Select(Change.Of));
        Assert.Equal(Enumerable.Reverse(expected), fixture.Changes(query with { Descending = true }).Select(Change.Of));

        Assert.Equal(
            Keys.Where(key => range.Contains(Text.Bytes(key).Span)).Select(key => (key, states[from].GetValueOrDefault(key), states[to].GetValueOrDefault(key)))
                .Where(one => one.Item2 != one.Item3),
            fixture.Diff(new DiffQuery(range, new Revision(from)) { To = new Revision(to), PageSize = query.PageSize })
                .Select(one => (Text.From(one.Key), ValueOf(one.Before), ValueOf(one.After))));

        var byAlice = new DiffQuery(range, new Revision(from)) { To = new Revision(to), PageSize = query.PageSize };
        Assert.Equal(
            Keys.Where(key => range.Contains(Text.Bytes(key).Span)).Select(key => NewestRunOf("alice", key, from, to))
                .Where(one => one.Before != one.After),
            fixture.Diff(byAlice, "alice").Select(one => (Text.From(one.Key), ValueOf(one.Before), ValueOf(one.After))));

        var timeMillis = fixture.TimeMillis - random.Next(200);
        var revision = changes.LastOrDefault(change => change.TimeMillis <= timeMillis)?.Revision ?? 1;
        if (revision >= oldest)
            Assert.Equal(revision, fixture.RevisionAt(timeMillis));
        else
            Assert.Equal(LutraError.Compacted, Assert.Throws<LutraException>(() => fixture.RevisionAt(timeMillis)).Error);
    }

    private (string Key, string? Before, string? After) NewestRunOf(string user, string key, long from, long to)
    {
        var run = changes.Where(change => change.Key == key && change.Revision > from && change.Revision <= to).Reverse()
            .SkipWhile(change => change.User != user).TakeWhile(change => change.User == user).ToList();
        return (key, run.LastOrDefault()?.Previous, run.FirstOrDefault()?.Value);
    }

    private static string? ValueOf(KeyValue? version) => version is null ? null : Text.From(version.Value);

    private sealed record Change(long Revision, string Key, string? Value, string? Previous, long TimeMillis, string? User)
    {
        public static Change Of(KeyChange change) => new(
            change.Revision.Value, Text.From(change.Key), change.Kind == ChangeKind.Put ? ValueOf(change.Current) : null, ValueOf(change.Previous),
            change.Time!.Value.ToUnixTimeMilliseconds(), change.User);
    }
}
