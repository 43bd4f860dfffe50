using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace.Tests.Model;

/// <summary>One run: a keyspace, a second one that replays the same log in other batches, and the model.</summary>
internal sealed class ModelComparison(TableOptions options) : IDisposable
{
    private readonly ModelKeyspace model = new();
    private readonly KeyspaceFixture fixture = new(options) { Compresses = true };
    private readonly KeyspaceFixture follower = new(KeyspaceFixture.Small with { BlockCacheBytes = 1 }, seed: 2);

    public void Step(Random random)
    {
        switch (random.Next(30))
        {
            case 6:
                fixture.Tables.RequestFlush();
                Maintain();
                break;
            case 7:
                Maintain();
                break;
            case 8:
                fixture.Restart(powerCut: random);
                break;
            case 9:
                CarryOver(random);
                break;
            case 10 when random.Next(2) == 0:
                Apply(new CompactCommand(new Revision(Math.Max(0, model.Revision - random.Next(3)))), key: null);
                fixture.Tables.MergeAll();
                Maintain();
                break;
            case 11 when random.Next(2) == 0:
                Apply(ManyPuts(random), key: null);
                break;
            case 12:
                ReadWithError(random);
                break;
            case 13 when random.Next(2) == 0:
                FollowWithError(random);
                break;
            case 0:
                fixture.TimeMillis += random.Next(8) == 0 ? 25 * 3600 * 1000 : random.Next(-5_000, 4_000_000);
                break;
            case 1:
                fixture.Restart();
                break;
            case 2:
                Follow(random);
                break;
            case 3 or 4 or 5:
                var range = new RandomCommands(random).Range();
                Assert.Equal(model.Read(range), Read(fixture, range));
                break;
            default:
                Command(new RandomCommands(random));
                break;
        }
    }

    public void CompareEverything()
    {
        for (var revision = Math.Max(1, model.Floor - 1); revision <= model.Revision + 1; revision++)
        {
            var all = new RangeOperation(KeyRange.All, Revision: new Revision(revision));
            Assert.Equal(model.Read(all), Read(fixture, all));
        }

        Assert.Equal(ModelChanges(), Changes());
        Assert.Equal(ModelEvents(), Events());
        using var view = fixture.Store.Pin();
        Assert.Equal(model.Leases.Values, view.Leases(after: 0, countMax: 100));
        foreach (var lease in new long[] { 7, 8, 9 })
        {
            Assert.Equal(model.Leases.TryGetValue(lease, out var granted) ? granted : null, view.Lease(lease));
            Assert.Equal(
                model.At(model.Revision).Where(pair => pair.Value.Lease == lease).Select(pair => pair.Key),
                view.KeysOfLease(lease).Select(key => Text.From(key)));
        }
    }

    public void Dispose()
    {
        fixture.Dispose();
        follower.Dispose();
    }

    // Enough keys that counts use buckets.
    private static WriteCommand ManyPuts(Random random) => new(new TransactionOperation(
        [], [.. Enumerable.Range(random.Next(10), 12).Select(number => Text.Put($"{(char)('a' + (number % 3))}{number}"))], []));

    /// <summary>Runs flushes and merges, and compares each time that they have changed the tables.</summary>
    private void Maintain()
    {
        var (hash, all) = (fixture.Hash(), new RangeOperation(KeyRange.All, Revision: new Revision(Math.Max(1, model.Floor))));
        for (var tableBytes = fixture.Tables.Sizes.TableBytes; fixture.Scheduler.RunOne();)
        {
            if (tableBytes == fixture.Tables.Sizes.TableBytes)
                continue;
            tableBytes = fixture.Tables.Sizes.TableBytes;
            Assert.Equal(hash, fixture.Hash());
            Assert.Equal(model.Read(all), Read(fixture, all));
        }

        Assert.Null(fixture.Crash);
    }

    /// <summary>The follower receives the state as files. Whatever it remembers of its former state must not show afterwards.</summary>
    private void CarryOver(Random random)
    {
        if (random.Next(2) == 0)
            fixture.Flush();
        if (fixture.Tables.Durable.Index > follower.Store.Applied.Index)
            follower.Install(fixture);
        Follow(random);
    }

    private void Follow(Random random)
    {
        follower.Follow(fixture, () => random.Next(3) == 0);
        Assert.Equal(fixture.Hash(), follower.Hash());
        Assert.Equal((fixture.Store.Revision, fixture.Store.Counts), (follower.Store.Revision, follower.Store.Counts));
        foreach (var range in new[] { new RangeOperation(Text.Range("a", "d"), CountOnly: true), new RandomCommands(random).Range() })
            Assert.Equal(model.Read(range), Read(follower, range));
    }

    /// <summary>A read that fails in the applier may stop the node, but must not be taken for a missing record.</summary>
    private void FollowWithError(Random random)
    {
        follower.Disk.Faults.FailReadIn = random.Next(1, 20);
        var failure = Record.Exception(() => follower.Follow(fixture, () => true));
        follower.Disk.Faults.FailReadIn = 0;
        if ((follower.Crash ?? failure) is { } stop)
        {
            Assert.IsType<DiskException>(stop);
            follower.Restart();
        }

        Follow(random);
    }

    private void ReadWithError(Random random)
    {
        Follow(random);
        var range = new RandomCommands(random).Range();
        follower.Disk.Faults.FailReadIn = random.Next(1, 6);
        try
        {
            Assert.Equal(model.Read(range), Read(follower, range));
        }
        catch (DiskException)
        {
            // The same read must succeed when it is repeated.
        }

        follower.Disk.Faults.FailReadIn = 0;
        Assert.Equal(model.Read(range), Read(follower, range));
    }

    private void Command(RandomCommands draw)
    {
        var key = draw.IdempotencyKey();
        var command = draw.Command();
        Apply(command, command is WriteCommand or CompactCommand ? key : null);
    }

    private void Apply(Command command, string? key)
    {
        var applied = fixture.Do(command, key);
        Assert.Equal(
            model.Apply(new CommandEnvelope(applied.Proposal, fixture.TimeMillis, key), command), ResultText.Of(applied));
        Assert.Equal(model.Revision, fixture.Store.Revision.Value);
        Assert.Equal(Math.Max(0, model.Floor), fixture.Store.CompactRevision.Value);
        Assert.Equal(model.TimeMillis, fixture.Store.LogTimeMillis);
        Assert.Equal((model.At(model.Revision).Count, model.Leases.Count), fixture.Store.Counts);
    }

    private static string Read(KeyspaceFixture from, RangeOperation range)
    {
        try
        {
            return ResultText.Of(from.Range(range));
        }
        catch (LutraException exception)
        {
            return ResultText.Of(exception.Error);
        }
    }

    // The change index must have every change of every revision that can be watched, in order.
    private string Changes()
    {
        List<string> changes = [];
        using var view = fixture.Tables.Pin();
        using var cursor = view.OpenCursor();
        for (var found = cursor.Seek([TableKeys.Revisions], ulong.MaxValue); found; found = cursor.Next())
        {
            if ((long)cursor.Version >= model.Floor)
                changes.Add($"{cursor.Version} {Text.From(cursor.Value)}");
        }

        // The changes of one revision differ in their keys; the model knows only the key order.
        changes.Sort(StringComparer.Ordinal);
        return string.Join('\n', changes);
    }

    // The events of a watch from the compacted revision on.
    private string Events()
    {
        List<string> events = [];
        using var view = fixture.Store.Pin();
        using var changes = view.ChangesFrom(new ChangePosition(Math.Max(1, model.Floor)));
        for (; changes.Revision.Value > 0; changes.Next())
        {
            var change = changes.Read(withPrevious: true);
            var what = change.IsDelete ? "-" + Text.From(change.Current.Key) : "+" + Text.Of(change.Current);
            events.Add($"{change.Current.ModRevision} {what} was {Text.Of(change.Previous)}");
        }

        events.Sort(StringComparer.Ordinal);
        return string.Join('\n', events);
    }

    private string ModelEvents()
    {
        List<string> events = [];
        for (var revision = Math.Max(2, model.Floor); revision <= model.Revision; revision++)
        {
            var (before, after) = (model.At(revision - 1), model.At(revision));
            foreach (var key in before.Keys.Union(after.Keys))
            {
                var (old, now) = (before.GetValueOrDefault(key), after.GetValueOrDefault(key));
                if (ReferenceEquals(old, now))
                    continue;
                var previous = old is not null && revision > model.Floor ? ModelRange.ToKeyValue(key, old) : null;
                var what = now is null ? "-" + key : "+" + Text.Of(ModelRange.ToKeyValue(key, now));
                events.Add($"{revision} {what} was {Text.Of(previous)}");
            }
        }

        events.Sort(StringComparer.Ordinal);
        return string.Join('\n', events);
    }

    private string ModelChanges()
    {
        List<string> changes = [];
        for (var revision = Math.Max(2, model.Floor); revision <= model.Revision; revision++)
        {
            var (before, after) = (model.At(revision - 1), model.At(revision));
            changes.AddRange(before.Keys.Union(after.Keys)
                .Where(key => !before.TryGetValue(key, out var old) || !after.TryGetValue(key, out var now) || !ReferenceEquals(old, now))
                .Select(key => $"{revision} {key}"));
        }

        changes.Sort(StringComparer.Ordinal);
        return string.Join('\n', changes);
    }
}
