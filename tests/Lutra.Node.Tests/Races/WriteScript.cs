using System.Collections.Immutable;
using System.Text;

namespace Lutra.Node.Tests.Races;

/// <summary>
/// Random transactions that are drawn in advance. Each makes one revision, so any thread knows without a lock what a revision must contain.
/// </summary>
internal sealed class WriteScript
{
    private const int Keys = 40;

    // By revision. An empty store is at revision 1.
    private readonly List<Step> steps = [];

    public WriteScript(Random random, int revisions)
    {
        var empty = new Step(null, [], ImmutableSortedDictionary<int, KeyValue>.Empty);
        steps.AddRange([empty, empty]);
        while (steps.Count <= revisions)
            steps.Add(Draw(random, new Revision(steps.Count), steps[^1].State));
    }

    public long Last => steps.Count - 1;

    public static KeyRange AnyRange(Random random)
    {
        var first = random.Next(Keys);
        return random.Next(4) switch
        {
            0 => KeyRange.All,
            1 => KeyRange.Single(KeyOf(first)),
            _ => new KeyRange(KeyOf(first), KeyOf(random.Next(first + 1, Keys + 1))),
        };
    }

    public static string TextOf(KeyValue? found) => found is null
        ? "nothing"
        : $"{Encoding.UTF8.GetString(found.Key.Span)}={Encoding.UTF8.GetString(found.Value.Span)} "
            + $"{found.CreateRevision}..{found.ModRevision} #{found.Version}";

    public TransactionOperation TransactionOf(long revision) => steps[(int)revision].Transaction!;

    public IEnumerable<KeyValue> KeysAt(long revision, KeyRange range) =>
        steps[(int)revision].State.Values.Where(found => range.Contains(found.Key.Span));

    /// <summary>The changes of the revisions from <paramref name="first"/> to <paramref name="last"/> that a watch wants.</summary>
    public IEnumerable<Change> ChangesOf(WatchOperation watch, long first, long last)
    {
        for (var revision = first; revision <= last; revision++)
        {
            foreach (var change in steps[(int)revision].Changes)
            {
                if (watch.Range.Contains(change.Key.Span) && !(change.Current is null ? watch.NoDeletes : watch.NoPuts))
                    yield return change;
            }
        }
    }

    private static byte[] KeyOf(int number) => Encoding.UTF8.GetBytes($"key {number:D2}");

    private static Step Draw(Random random, Revision revision, ImmutableSortedDictionary<int, KeyValue> state)
    {
        List<Change> changes = [];
        foreach (var number in Enumerable.Range(0, 1 << random.Next(5)).Select(_ => random.Next(Keys)).Distinct())
        {
            var (key, previous) = (KeyOf(number), state.GetValueOrDefault(number));
            var value = Encoding.UTF8.GetBytes($"{revision}".PadRight(random.Next(100), '.'));
            var current = previous is not null && random.Next(3) == 0
                ? null
                : new KeyValue(key, value, previous?.CreateRevision ?? revision, revision, (previous?.Version ?? 0) + 1, 0);
            state = current is null ? state.Remove(number) : state.SetItem(number, current);
            changes.Add(new Change(revision, key, current, previous));
        }

        return new Step(new TransactionOperation([], [.. changes.Select(OperationOf)], []), changes, state);
    }

    private static Operation OperationOf(Change change) =>
        change.Current is { } put ? new PutOperation(put.Key, put.Value) : new DeleteOperation(KeyRange.Single(change.Key));

    /// <param name="Current">Null for a deletion.</param>
    public sealed record Change(Revision Revision, ReadOnlyMemory<byte> Key, KeyValue? Current, KeyValue? Previous);

    private sealed record Step(TransactionOperation? Transaction, List<Change> Changes, ImmutableSortedDictionary<int, KeyValue> State);
}
